#include "sql/services/backup/recount.h"

#include <algorithm>

#include "absl/status/status.h"
#include "runtime/base/status_macros.h"
#include "runtime/base/time.h"
#include "sql/services/backup/chain.h"

namespace sql::backup {

using runtime::Task;

namespace {

bool AgreesWithTables(const pb::Manifest& increment, const pb::Manifest& full) {
  return std::ranges::all_of(full.spans(), [&increment](const pb::Span& span) {
    const pb::Span* const claimed = FindSpan(increment, span.id());
    return claimed == nullptr || SameRows(claimed->checksum(), span.base_checksum());
  });
}

}  // namespace

Task<absl::StatusOr<std::vector<std::string>>> RecountChain(Archive* archive,
                                                            const pb::Manifest* full) {
  std::vector<std::string> doubted;
  if (std::ranges::none_of(full->spans(), &pb::Span::has_base_checksum)) co_return doubted;
  const pb::Manifest empty;
  for (std::string name = NameOfBackup(runtime::Timestamp(full->since()), /*full=*/false);;) {
    const auto backup = co_await archive->ReadManifest(name + kManifestFile);
    if (IsLastingFault(backup.status())) co_return doubted;
    CO_RETURN_IF_ERROR(backup.status());
    // A recovered cluster may lack commits that the chain of the lost cluster has.
    if (backup->cluster() != full->cluster()) co_return doubted;
    // A parent is older than its child, unless the manifest is false.
    if (backup->parent().empty() || backup->parent() >= name) co_return doubted;
    if (doubted.empty() && AgreesWithTables(*backup, *full)) co_return doubted;
    const absl::Status noted = co_await archive->WriteManifest(name + kDoubtedFile, &empty);
    if (!IsLastingFault(noted)) CO_RETURN_IF_ERROR(noted);
    doubted.push_back(name);
    name = backup->parent();
  }
}

}  // namespace sql::backup

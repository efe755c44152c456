// Fuzzes the files of a backup: the envelope, and the list of versions in it.
#include <cstddef>
#include <cstdint>
#include <string>

#include "runtime/base/check.h"
#include "sql/services/backup/file_format.h"
#include "tests/fuzz/fuzz_target.h"

namespace sql::backup {
namespace {

// A list that is accepted has only one encoding.
void TryAsList(const std::string& list) {
  std::string again;
  const auto append = [&again](const RowVersion& version) { AppendVersion(version, &again); };
  if (ForEachVersion(list, append).ok()) CHECK(again == list);
}

void TryAsFile(const std::string& bytes) {
  pb::Place place;
  const absl::StatusOr<std::string> sealed = Seal(bytes, place);
  CHECK(sealed.ok()) << sealed.status();
  CHECK(Unseal(*sealed, &place).value_or("unreadable") == bytes);
  // A forged file can have the right hash.
  const std::string whole = sealed->substr(0, sealed->size() - HashOfSealed(*sealed).size());
  const size_t cut = bytes.empty() ? 0 : static_cast<uint8_t>(bytes[0]) % whole.size();
  for (const std::string& forged : {bytes, whole.substr(0, cut), whole.substr(0, cut) + bytes}) {
    CHECK(!Unseal(forged + Sha256("another file"), &place).ok());
    const absl::StatusOr<std::string> content = Unseal(forged + Sha256(forged), &place);
    if (content.ok()) TryAsList(*content);
  }
}

}  // namespace
}  // namespace sql::backup

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string bytes(data, data + size);
  sql::backup::TryAsList(bytes);
  sql::backup::TryAsFile(bytes);
  return 0;
}

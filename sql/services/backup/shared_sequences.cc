#include "sql/services/backup/shared_sequences.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/world/blocking.h"
#include "runtime/world/world.h"
#include "sql/engine/coordination/coordination.h"
#include "sql/engine/frame/session_sequences.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/services/backup/pieces.h"

namespace sql::backup {

using runtime::Task;

namespace {

// Returns nullopt for a sequence that was not used.
Task<absl::StatusOr<std::optional<SequencePosition>>> ReadSavedPosition(
    runtime::World* world, Archive* archive, const SharedSequence* sequence) {
  const storage::Key key = RulesOfSequence(*sequence->saved).key;
  VersionMerge merge({key, key + '\0'}, sequence->at, SIZE_MAX);
  const auto add = [&merge](const RowVersion& version) { merge.Add(version); };
  for (const pb::File& file : sequence->span->files()) {
    if (key < file.first_key() || file.last_key() < key) continue;
    CO_ASSIGN_OR_RETURN(const std::string plain, co_await archive->ReadData(&file));
    const auto read = [&] { return ForEachVersion(plain, add); };
    CO_RETURN_IF_ERROR(
        co_await runtime::RunBlocking(&world->blocking(), read, runtime::Blocks::kForClient));
  }
  const std::vector<StoredRow> rows = merge.TakeRows();
  if (rows.empty()) co_return std::nullopt;
  CO_ASSIGN_OR_RETURN(const SequenceCounter counter, DecodeCounter(rows.front().value));
  co_return counter.position;
}

bool IsBehindSaved(const SequenceRules& rules, SequencePosition now, SequencePosition saved) {
  if (now.value == saved.value) return saved.called && !now.called;
  return rules.increment > 0 ? now.value < saved.value : now.value > saved.value;
}

}  // namespace

Task<absl::Status> CatchUpSequence(Database* database, Archive* archive, SharedSequence sequence,
                                   Notes* notes) {
  LoopShared& node = database->core();
  const std::string name = absl::StrCat("the shared sequence \"", sequence.present->schema, ".",
                                        sequence.present->name, "\"");
  const std::string warning = name + " may repeat the values of the restored rows";
  const SequenceRules rules = RulesOfSequence(*sequence.present);
  if (sequence.span == nullptr ||
      (rules.increment > 0) != (sequence.saved->sequence->increment > 0)) {
    notes->push_back(warning);
    co_return absl::OkStatus();
  }
  CO_ASSIGN_OR_RETURN(const std::optional<SequencePosition> saved,
                      co_await ReadSavedPosition(&node.world(), archive, &sequence));
  if (!saved) co_return absl::OkStatus();
  Sequences& sequences = node.coordination().sequences();
  CO_ASSIGN_OR_RETURN(const SequencePosition now, co_await sequences.Read(rules));
  if (!IsBehindSaved(rules, now, *saved)) co_return absl::OkStatus();
  if (!sequence.may_move || saved->value < rules.min || saved->value > rules.max) {
    notes->push_back(absl::StrCat(warning, ", because it had reached ", saved->value));
    co_return absl::OkStatus();
  }
  notes->push_back(absl::StrCat(name, " has moved on to ", saved->value));
  co_return co_await sequences.Set(rules, *saved);
}

}  // namespace sql::backup

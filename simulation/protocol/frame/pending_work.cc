#include "simulation/protocol/frame/pending_work.h"

#include <cstddef>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "txn/leader/shard.h"
#include "txn/shard/shard_machine.h"

namespace simulation {

std::string PendingWorkOf(storage::GroupId group, const txn::ShardMachine* machine,
                          txn::Shard* shard) {
  std::string text;
  const auto say = [&text, group](size_t count, const char* what) {
    if (count > 0) absl::StrAppend(&text, " group ", group.value(), ": ", count, " ", what, ";");
  };
  if (machine == nullptr || shard == nullptr) {
    say(1, "replica is not there");
    return text;
  }
  say(machine->prepared().size(), "are prepared");
  say(machine->staging().summaries().size(), "have staged parts");
  say(machine->waiting().size(), "outcomes are waited for");
  const txn::LockTable* const locks = shard->participant().lock_table();
  if (locks == nullptr) return text;
  say(locks->transactions(), "have locks");
  say(locks->waiting(), "wait for locks");
  return text;
}

bool HasOnlyStagedParts(const std::string& work) {
  for (const absl::string_view item : absl::StrSplit(work, ';', absl::SkipWhitespace())) {
    if (!absl::EndsWith(item, "have staged parts")) return false;
  }
  return true;
}

}  // namespace simulation

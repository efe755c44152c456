#include "txn/shard/errors.h"

#include "absl/strings/str_cat.h"
#include "runtime/base/format.h"
#include "txn/kernel/lock_conflict.h"
#include "txn/shard/refusal.h"

namespace txn {

absl::Status NoState(storage::GroupId group) {
  return Refuse(Refusal::Kind::kNotNow, absl::StrCat("the replica of group ", group.value(),
                                                     " has no state to read from now"));
}

absl::Status NotSafeYet(storage::GroupId group, Timestamp at, Timestamp safe) {
  if (safe == Timestamp::Min()) return NoState(group);
  return ToStatus(
      {.kind = Refusal::Kind::kNotSafeYet,
       .why = absl::StrCat(
           "the replica of group ", group.value(), " is ", runtime::FormatDuration(at - safe),
           " behind the timestamp that is to be read: until then something may still be written"),
       .safe_time = safe});
}

std::string PrintRanges(const KeySet& keys) {
  if (keys.size() < 2) return PrintKeys(keys.span());
  return absl::StrCat(keys.size(), " ranges among ", PrintKeys(keys.span()));
}

absl::Status NotInShard(storage::GroupId group, const KeyRange& range,
                        const ShardDescriptor& descriptor) {
  return ToStatus({.kind = Refusal::Kind::kWrongRange,
                   .why = absl::StrCat(PrintKeys(range), " does not belong to group ",
                                       group.value(), ", which has ", PrintRanges(descriptor.keys),
                                       " in generation ", descriptor.generation),
                   .shard = descriptor});
}

absl::Status ChangedAfterRead(const Key& key) {
  return Refuse(
      Refusal::Kind::kAborted,
      absl::StrCat("another transaction wrote ", PrintKeys(PointRange(key)), " after it was read"));
}

}  // namespace txn

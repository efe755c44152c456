#include "txn/gateway/session_errors.h"

#include <optional>

#include "absl/strings/cord.h"
#include "absl/strings/str_cat.h"
#include "txn/kernel/lock_conflict.h"
#include "txn/shard/refusal.h"

namespace txn {
namespace {

using Kind = Refusal::Kind;

constexpr absl::string_view kDeadlockPayload = "isochron.txn.deadlock";
constexpr absl::string_view kOverloadPayload = "isochron.txn.overload";

absl::StatusCode CodeOf(Kind kind) {
  switch (kind) {
    case Kind::kNotLeader:
    case Kind::kNotNow:
    case Kind::kNotSafeYet:
    case Kind::kWrongRange:
      return absl::StatusCode::kUnavailable;
    case Kind::kOverloaded:
      return absl::StatusCode::kResourceExhausted;
    case Kind::kAborted:
      return absl::StatusCode::kAborted;
    case Kind::kTooOld:
      return absl::StatusCode::kOutOfRange;
    case Kind::kInvalid:
      return absl::StatusCode::kInternal;
    case Kind::kUnknown:
      break;
  }
  return absl::StatusCode::kUnknown;
}

absl::Status ErrorOf(const Refusal& refusal) {
  if (refusal.kind == Kind::kOverloaded) return OverloadError(refusal.why);
  return {CodeOf(refusal.kind), refusal.why};
}

}  // namespace

absl::Status TransactionError(const absl::Status& error) {
  const std::optional<Refusal> refusal = RefusalOf(error);
  if (!refusal) return error;
  if (refusal->deadlock) return DeadlockError(refusal->why);
  // A retry cures kTooOld and kWrongRange: it has a new id and an updated map.
  const bool again = refusal->kind == Kind::kTooOld || refusal->kind == Kind::kWrongRange;
  return again ? absl::AbortedError(refusal->why) : ErrorOf(*refusal);
}

absl::Status ReadError(const absl::Status& error) {
  const std::optional<Refusal> refusal = RefusalOf(error);
  return refusal ? ErrorOf(*refusal) : error;
}

absl::Status NoShard(const KeyRange& keys) {
  return Refuse(Kind::kNotNow, absl::StrCat("no known shard holds ", PrintKeys(keys)));
}

bool IsWrongRange(const absl::Status& error) {
  const std::optional<Refusal> refusal = RefusalOf(error);
  return refusal && refusal->kind == Kind::kWrongRange;
}

absl::Status DeadlockError(absl::string_view why) {
  absl::Status error = absl::AbortedError(why);
  error.SetPayload(kDeadlockPayload, absl::Cord());
  return error;
}

bool IsDeadlock(const absl::Status& error) {
  return error.GetPayload(kDeadlockPayload).has_value();
}

absl::Status OverloadError(absl::string_view why) {
  absl::Status error = absl::ResourceExhaustedError(why);
  error.SetPayload(kOverloadPayload, absl::Cord());
  return error;
}

bool IsOverload(const absl::Status& error) {
  const std::optional<Refusal> refusal = RefusalOf(error);
  return refusal ? refusal->kind == Kind::kOverloaded
                 : error.GetPayload(kOverloadPayload).has_value();
}

}  // namespace txn

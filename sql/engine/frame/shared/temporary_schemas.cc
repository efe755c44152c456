#include "sql/engine/frame/shared/temporary_schemas.h"

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/random.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/liveness/node_lease.h"
#include "sql/engine/migration/claims.h"

namespace sql {

using runtime::Task;

namespace {

// A claim must be expired in two sweeps in a row. After an outage of the whole cluster, that gives
// its node the time to write it again.
constexpr runtime::Duration kSweepInterval = 2 * kClaimLength;

// Returns 0 unless the schema is temporary.
uint64_t ClaimOfSchema(const Object& object) {
  if (!object.temporary()) return 0;
  const std::string numbers = object.name.substr(kTemporarySchemaPrefix.size());
  uint64_t claim = 0;
  return absl::SimpleAtoi(numbers.substr(0, numbers.find('_')), &claim) ? claim : 0;
}

}  // namespace

std::string TemporarySchemas::Acquire() {
  ++in_use_;
  if (claim_ == 0) {
    claim_ = database_.world().random().Next() | 1;
    scope_.Spawn(KeepClaim());
  }
  return absl::StrCat(std::string(kTemporarySchemaPrefix), claim_, "_", ++last_number_);
}

void TemporarySchemas::Release(TableId database, std::string name) {
  scope_.Spawn(DropReleased(database, std::move(name)));
}

Task<void> TemporarySchemas::KeepClaim() {
  NodeLease lease(&database_.liveness(), &database_.gateway(), kClaimTerms);
  const auto in_use = [this] { return in_use_ > 0; };
  // A session may acquire a name before this task resumes.
  while (in_use()) {
    if (!(co_await lease.KeepWhile(in_use, StoreOfClaim(claim_))).ok()) co_return;
  }
  lease.End((co_await GiveUpClaim(&database_.gateway(), std::exchange(claim_, 0))).ok());
}

Task<void> TemporarySchemas::DropReleased(TableId database, std::string name) {
  while (!(co_await drop_(database, name)).ok()) {
    if (!(co_await runtime::SleepFor(kClaimLength / 5)).ok()) break;
  }
  --in_use_;
}

Task<void> TemporarySchemas::SweepForever() {
  std::set<uint64_t> suspects;
  while ((co_await runtime::SleepFor(kSweepInterval)).ok()) {
    suspects = (co_await Sweep(suspects)).value_or(std::set<uint64_t>());
  }
}

Task<absl::StatusOr<std::set<uint64_t>>> TemporarySchemas::Sweep(std::set<uint64_t> suspects) {
  CO_ASSIGN_OR_RETURN(const CatalogLease lease, co_await database_.catalogs().Newest());
  // Their sessions and claims are in the first cluster.
  if (lease.catalog->is_standby()) co_return std::set<uint64_t>();
  std::map<uint64_t, std::vector<const Object*>> by_claim;
  for (const Object* object :
       lease.catalog->objects().Listed(ObjectSet::List::OfKind(Object::Kind::kSchema))) {
    if (const uint64_t claim = ClaimOfSchema(*object)) by_claim[claim].push_back(object);
  }
  std::set<uint64_t> expired;
  for (const auto& entry : by_claim) {
    const uint64_t claim = entry.first;
    CO_ASSIGN_OR_RETURN(
        const bool alive,
        co_await IsClaimed(&database_.gateway(), &database_.catalogs().truetime(), claim));
    if (alive) continue;
    expired.insert(claim);
    if (!suspects.contains(claim)) continue;
    // The claim is left to DeleteExpiredClaims(). Its node may come back meanwhile and write it
    // again, and would not notice if that row were deleted.
    for (const Object* schema : entry.second) {
      CO_RETURN_IF_ERROR(co_await drop_(schema->database, schema->name));
    }
  }
  co_return expired;
}

}  // namespace sql

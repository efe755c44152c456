#include "sql/session/temporary_schemas.h"

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "runtime/random.h"
#include "runtime/sleep.h"
#include "runtime/status_macros.h"
#include "sql/migration/claims.h"
#include "sql/session/database_core.h"
#include "sql/session/held_results.h"
#include "sql/session/session.h"

namespace sql {

using runtime::Task;

namespace {

// A claim must be expired in two sweeps in a row. After an outage of the whole cluster, that gives
// its node the time to renew it.
constexpr runtime::Duration kSweepInterval = 2 * kClaimLength;

// Returns 0 unless the object is a temporary schema.
uint64_t ClaimOfSchema(const Table& object) {
  if (object.kind != Table::Kind::kSchema || !object.temporary()) return 0;
  const std::string numbers = object.name.substr(kTemporarySchemaPrefix.size());
  uint64_t claim = 0;
  return absl::SimpleAtoi(numbers.substr(0, numbers.find('_')), &claim) ? claim : 0;
}

}  // namespace

std::string TemporarySchemas::Acquire() {
  ++in_use_;
  if (claim_ == 0) {
    claim_ = database_.core().world().random().Next() | 1;
    scope_.Spawn(KeepClaim());
  }
  return absl::StrCat(std::string(kTemporarySchemaPrefix), claim_, "_", ++last_number_);
}

void TemporarySchemas::Release(TableId database, std::string name) {
  scope_.Spawn(DropReleased(database, std::move(name)));
}

Task<void> TemporarySchemas::KeepClaim() {
  Database::Core& core = database_.core();
  while (in_use_ > 0) {
    (co_await RenewClaim(&core.gateway(), &core.catalogs().truetime(), claim_)).IgnoreError();
    if (!(co_await runtime::SleepFor(kClaimLength / 5)).ok()) co_return;
  }
  (co_await GiveUpClaim(&core.gateway(), std::exchange(claim_, 0))).IgnoreError();
}

Task<void> TemporarySchemas::DropReleased(TableId database, std::string name) {
  while (!(co_await Drop(database, name)).ok()) {
    if (!(co_await runtime::SleepFor(kClaimLength / 5)).ok()) break;
  }
  --in_use_;
}

Task<absl::Status> TemporarySchemas::Drop(TableId database, std::string name) {
  Session session(&database_,
                  {.application_name = "temporary schema cleanup", .database_id = database});
  HeldResults unread(nullptr, SIZE_MAX);
  const absl::Status dropped =
      co_await session.Run(absl::StrCat("DROP SCHEMA IF EXISTS ", name, " CASCADE"), &unread);
  co_return HasState(dropped, sqlstate::kInvalidDatabase) ? absl::OkStatus() : dropped;
}

Task<void> TemporarySchemas::SweepForever() {
  std::set<uint64_t> suspects;
  while ((co_await runtime::SleepFor(kSweepInterval)).ok()) {
    suspects = (co_await Sweep(suspects)).value_or(std::set<uint64_t>());
  }
}

Task<absl::StatusOr<std::set<uint64_t>>> TemporarySchemas::Sweep(std::set<uint64_t> suspects) {
  Database::Core& core = database_.core();
  CO_ASSIGN_OR_RETURN(const CatalogLease lease, co_await core.catalogs().ReadNewest());
  std::map<uint64_t, std::vector<const Table*>> by_claim;
  for (const auto& object : lease.catalog->objects()) {
    if (const uint64_t claim = ClaimOfSchema(*object)) by_claim[claim].push_back(object.get());
  }
  std::set<uint64_t> expired;
  for (const auto& entry : by_claim) {
    const uint64_t claim = entry.first;
    CO_ASSIGN_OR_RETURN(const bool alive,
                        co_await IsClaimed(&core.gateway(), &core.catalogs().truetime(), claim));
    if (alive) continue;
    expired.insert(claim);
    if (!suspects.contains(claim)) continue;
    for (const Table* schema : entry.second) {
      CO_RETURN_IF_ERROR(co_await Drop(schema->database, schema->name));
    }
    CO_RETURN_IF_ERROR(co_await GiveUpClaim(&core.gateway(), claim));
  }
  co_return expired;
}

}  // namespace sql

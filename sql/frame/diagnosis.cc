#include "sql/frame/diagnosis.h"

#include <algorithm>
#include <chrono>

#include "runtime/deadline.h"
#include "sql/catalog/rights.h"

namespace sql {

namespace {

bool IsDiagnosis(const PlannedStatement& plan) {
  const auto is_for_monitoring = [&plan](TableId id) {
    const Table* const table = plan.catalog->FindTable(id);
    return table != nullptr && table->kind == Table::Kind::kSystemView &&
           (table->schema == "isochron" || table->name.starts_with("pg_stat_"));
  };
  return !plan.may_write() && (plan.traits & (kReadsRows | kInTransaction)) == 0 &&
         plan.routines.empty() && plan.own_functions.empty() && !plan.relations.empty() &&
         std::ranges::all_of(plan.relations, is_for_monitoring);
}

// A node that has read no catalog since its start knows only the built-in superuser.
bool MayDiagnose(const Catalog& known, const std::string& user) {
  return known.version() == 0 ? user == kBootstrapRole : Rights(known, user).is_superuser();
}

}  // namespace

runtime::Task<std::shared_ptr<const Catalog>> CatalogForDiagnosis(Frame* frame,
                                                                  const BoundStatement* query) {
  constexpr runtime::Duration kWaitMax = std::chrono::seconds(1);
  SessionState& session = frame->session();
  VersionedCatalog& catalogs = session.database.catalogs();
  if (session.block.open() || session.ReadOptions().time.is_past() || catalogs.Leased())
    co_return nullptr;
  std::shared_ptr<const Catalog> known = catalogs.LastKnown();
  if (session.login.limited || !MayDiagnose(*known, frame->login_user()) ||
      !MayDiagnose(*known, frame->user()))
    co_return nullptr;
  Frame planning(frame, query);
  planning.UseCatalog(known);
  const absl::StatusOr<PlannedPtr> plan = query->Plan(
      planning.visible_catalog(), &session.database.sizes(), Served(session.isolation()));
  if (!plan.ok() || !IsDiagnosis(**plan)) co_return nullptr;
  // A statement asks when it is parsed, described and run, and should wait only once.
  if (session.login.next_try > runtime::Now()) co_return known;
  if ((co_await runtime::WithTimeout(kWaitMax, catalogs.Newest())).ok()) co_return nullptr;
  session.login.next_try = runtime::Now() + kWaitMax;
  co_return known;
}

}  // namespace sql

#include "sql/engine/frame/diagnosis.h"

#include <chrono>

#include "runtime/tasks/deadline.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/frame/transaction/transaction_block.h"

namespace sql {

namespace {

bool IsDiagnosis(const PlannedStatement& plan) {
  if (plan.may_write() || (plan.traits & (kReadsRows | kInTransaction)) != 0 ||
      !plan.routines.empty() || !plan.relations.empty()) {
    return false;
  }
  // System views are not among the relations, but each has a need.
  bool reads_view = false;
  for (const Need& need : plan.needs) {
    const Table* const view = plan.catalog->unrecorded().FindTable(need.object);
    if (view == nullptr) continue;
    if (view->schema != "isochron" && !view->name.starts_with("pg_stat_")) return false;
    reads_view = true;
  }
  return reads_view;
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

// The views of subscriptions. Like PostgreSQL's, they list those of all databases, except for
// pg_subscription_rel.
#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/objects/subscription.h"
#include "sql/engine/catalog/oids.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/frame/frame.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/system/time_values.h"
#include "sql/engine/types/numbers/unsigned_value.h"
#include "sql/engine/views/catalog_rows.h"
#include "sql/engine/views/view_rows.h"
#include "sql/services/subscriptions/connection_string.h"
#include "sql/services/subscriptions/registration.h"
#include "sql/services/subscriptions/subscription_rows.h"

namespace sql {

using runtime::Task;

namespace {

struct ShownSubscription {
  Subscription definition;
  subscriptions::Progress progress;
  subscriptions::SubscribedTables tables;  // Without those that were dropped.

  // Whether the stream has reached the table's copy.
  bool IsReady(const subscriptions::SubscribedTable& table) const {
    return table.state == subscriptions::SubscribedTable::State::kCopied &&
           table.copied_at <= progress.position;
  }
  int64_t ReadyTables() const {
    return std::ranges::count_if(tables, [this](const auto& one) { return IsReady(one.second); });
  }
};

Task<absl::StatusOr<std::vector<ShownSubscription>>> ReadSubscriptions(Frame* frame) {
  // NOLINTNEXTLINE(performance-unnecessary-copy-initialization): it must last through the waits.
  const std::shared_ptr<const Catalog> catalog = frame->visible_catalog();
  const std::unique_ptr<txn::ReadOnly> snapshot =
      frame->session().database.gateway().BeginReadOnly({});
  std::vector<ShownSubscription> all;
  for (const Subscription* const one : AllSubscriptions(*catalog)) {
    ShownSubscription& shown = all.emplace_back();
    shown.definition = *one;
    CO_ASSIGN_OR_RETURN(shown.progress,
                        co_await subscriptions::ReadProgress(one->id, snapshot.get()));
    CO_ASSIGN_OR_RETURN(shown.tables, co_await subscriptions::ReadTables(one->id, snapshot.get()));
    std::erase_if(shown.tables,
                  [&catalog](const auto& table) { return catalog->Find(table.first) == nullptr; });
  }
  co_return all;
}

Datum LsnUnlessZero(subscriptions::Lsn lsn) { return lsn == 0 ? Datum() : UnsignedDatum(lsn); }
Datum TimeUnlessZero(runtime::Timestamp time) {
  return time == runtime::Timestamp(0) ? Datum() : TimestamptzValue(time);
}

Task<absl::Status> FillSubscriptionCatalog(Frame* frame, ViewRows* rows) {
  CO_ASSIGN_OR_RETURN(const std::vector<ShownSubscription> all, co_await ReadSubscriptions(frame));
  const bool is_superuser = Rights(frame->catalog()).is_superuser();
  for (const ShownSubscription& shown : all) {
    const Subscription& one = shown.definition;
    Array publications;
    for (const std::string& name : one.publications) publications.elements.emplace_back(name);
    rows->Add({{"oid", Number(OidOf(one))},
               {"subdbid", Number(static_cast<uint32_t>(one.database.value()))},
               {"subskiplsn", UnsignedDatum(shown.progress.skip)},
               {"subname", Text(one.name)},
               {"subowner", OwnerOidOf(*frame, one)},
               {"subenabled", Datum(one.enabled)},
               {"subbinary", Datum(one.binary)},
               {"subtwophasestate", Text("d")},
               {"subdisableonerr", Datum(one.disable_on_error)},
               {"subconninfo",
                is_superuser ? Text(subscriptions::WithoutPassword(one.connection)) : Datum()},
               {"subslotname", TextOrNull(one.slot)},
               {"subsynccommit", Text(one.synchronous_commit)},
               {"subpublications", Datum(std::move(publications))}});
  }
  co_return absl::OkStatus();
}

Task<absl::Status> FillSubscribedTables(Frame* frame, ViewRows* rows) {
  CO_ASSIGN_OR_RETURN(const std::vector<ShownSubscription> all, co_await ReadSubscriptions(frame));
  for (const ShownSubscription& shown : all) {
    if (shown.definition.database != frame->catalog().scope().database) continue;
    for (const auto& [id, table] : shown.tables) {
      const char state = shown.IsReady(table) ? 'r' : static_cast<char>(table.state);
      rows->Add({{"srsubid", Number(OidOf(shown.definition))},
                 {"srrelid", Number(static_cast<uint32_t>(id.value()))},
                 {"srsubstate", Text(std::string(1, state))},
                 {"srsublsn", LsnUnlessZero(table.copied_at)}});
    }
  }
  co_return absl::OkStatus();
}

Task<absl::Status> FillSubscriptionStatistics(Frame* frame, ViewRows* rows) {
  CO_ASSIGN_OR_RETURN(const std::vector<ShownSubscription> all, co_await ReadSubscriptions(frame));
  for (const ShownSubscription& shown : all) {
    const subscriptions::Progress& progress = shown.progress;
    rows->AddNulls();
    rows->Amend({{"subid", Number(OidOf(shown.definition))},
                 {"subname", Text(shown.definition.name)},
                 {"pid", progress.process_id == 0 ? Datum() : Number(progress.process_id)},
                 {"received_lsn", LsnUnlessZero(progress.position)},
                 {"last_msg_send_time", TimeUnlessZero(progress.sent)},
                 {"last_msg_receipt_time", TimeUnlessZero(progress.heard)},
                 {"latest_end_lsn", LsnUnlessZero(progress.position)},
                 {"latest_end_time", TimeUnlessZero(progress.sent)}});
  }
  co_return absl::OkStatus();
}

// Errors are not counted. isochron.subscriptions shows the last one.
void FillSubscriptionErrors(const SessionFacts& session, ViewRows* rows) {
  for (const Subscription* const one : AllSubscriptions(session.catalog())) {
    rows->AddNulls();
    rows->Amend({{"subid", Number(OidOf(*one))}, {"subname", Text(one->name)}});
  }
}

Task<absl::StatusOr<std::string>> StateOfSubscription(const ShownSubscription* shown, Jobs* jobs) {
  if (!shown->definition.enabled) co_return "disabled";
  const absl::StatusOr<JobRecord> job = co_await jobs->Find(shown->progress.job);
  if (!HasState(job.status(), sqlstate::kUndefinedObject)) CO_RETURN_IF_ERROR(job.status());
  if (!job.ok() || job->state > JobState::kPaused) co_return "stopped";
  if (job->state == JobState::kPaused) co_return "paused";
  if (!shown->progress.error.empty()) co_return "failing";
  co_return shown->ReadyTables() < std::ssize(shown->tables) ? "copying" : "following";
}

Task<absl::Status> FillSubscriptions(Frame* frame, ViewRows* rows) {
  CO_ASSIGN_OR_RETURN(const std::vector<ShownSubscription> all, co_await ReadSubscriptions(frame));
  Jobs& jobs = frame->session().database.jobs();
  // An error may show the values of a row.
  const bool is_superuser = Rights(frame->catalog()).is_superuser();
  for (const ShownSubscription& shown : all) {
    const subscriptions::Progress& progress = shown.progress;
    CO_ASSIGN_OR_RETURN(const std::string state, co_await StateOfSubscription(&shown, &jobs));
    const runtime::Duration lag =
        std::max(jobs.Now() - progress.current_as_of, runtime::Duration(0));
    rows->Add(
        {{"name", Text(shown.definition.name)},
         {"database", Text(frame->catalog().Find(shown.definition.database)->name)},
         {"state", Text(state)},
         {"lag", progress.current_as_of == runtime::Timestamp(0) ? Datum() : IntervalValue(lag)},
         {"applied_lsn", LsnUnlessZero(progress.position)},
         {"until_lsn", LsnUnlessZero(progress.until)},
         {"tables", Number(std::ssize(shown.tables))},
         {"tables_ready", Number(shown.ReadyTables())},
         {"job", progress.job == 0 ? Datum() : Number(progress.job)},
         {"conflict_lsn", LsnUnlessZero(progress.conflict)},
         {"error", is_superuser ? TextOrNull(progress.error) : Datum()}});
  }
  co_return absl::OkStatus();
}

// clang-format off
constexpr SystemView kSubscriptionViews[] = {
    {6100, "pg_catalog", "pg_subscription",
     "oid oid, subdbid oid, subskiplsn pg_lsn, subname name, subowner oid, subenabled bool, "
     "subbinary bool, substream bool, subtwophasestate char, subdisableonerr bool, "
     "subconninfo text, subslotname name, subsynccommit text, subpublications text[]",
     FillSubscriptionCatalog, kReadsOwners},
    {6102, "pg_catalog", "pg_subscription_rel",
     "srsubid oid, srrelid oid, srsubstate char, srsublsn pg_lsn",
     FillSubscribedTables},
    {12423, "pg_catalog", "pg_stat_subscription",
     "subid oid, subname name, pid int4, relid oid, received_lsn pg_lsn, "
     "last_msg_send_time timestamptz, last_msg_receipt_time timestamptz, latest_end_lsn pg_lsn, "
     "latest_end_time timestamptz",
     FillSubscriptionStatistics, 0, {}, runtime::Level::k2},
    {15085, "isochron", "subscriptions",
     "name text, database text, state text, lag interval, applied_lsn pg_lsn, until_lsn pg_lsn, "
     "tables int8, tables_ready int8, job int8, conflict_lsn pg_lsn, error text",
     FillSubscriptions, 0, {}, runtime::Level::k3},
    {12542, "pg_catalog", "pg_stat_subscription_stats",
     "subid oid, subname name, apply_error_count int8, sync_error_count int8, "
     "stats_reset timestamptz",
     FillSubscriptionErrors, 0, {}, runtime::Level::k3},
};
// clang-format on

}  // namespace

SystemViews SubscriptionViews() { return kSubscriptionViews; }

}  // namespace sql

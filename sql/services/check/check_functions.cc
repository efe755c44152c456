// The functions that start a check of tables, indexes and replicas, and return its problems.
#include <chrono>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/tasks/deadline.h"
#include "sql/engine/catalog/objects/standby_errors.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/expression/functions/objects/object_lookup.h"
#include "sql/engine/expression/functions/objects/object_text.h"
#include "sql/engine/frame/frame.h"
#include "sql/engine/frame/transaction/transaction_block.h"
#include "sql/engine/jobs/jobs.h"
#include "sql/engine/print/names.h"
#include "sql/engine/system/system_tables.h"
#include "sql/engine/types/error.h"
#include "sql/engine/views/view_rows.h"
#include "sql/services/check/features.h"
#include "sql/services/check/problems.h"
#include "sql/services/check/registration.h"

namespace sql {

using runtime::Task;

namespace {

// Checks the arguments, and that the user owns what they name.
absl::StatusOr<JobSpec> MakeCheckJob(const Row& arguments, const Frame& frame) {
  const Catalog& catalog = frame.catalog();
  const Rights rights(catalog);
  const Object* const database = catalog.FindDatabase(catalog.scope().database);
  if (database == nullptr)
    return SqlError(sqlstate::kInvalidDatabase, "the session's database was dropped");
  check::pb::Request request;
  std::vector<std::string> names;
  for (const Datum& oid : arguments.empty() ? Row() : arguments[0].array().elements) {
    if (oid.is_null()) return SqlError(sqlstate::kNullNotAllowed, "a check takes no null");
    const Table* const table = catalog.FindTable(TableId(static_cast<uint64_t>(oid.integer())));
    if (table == nullptr || table->kind != Object::Kind::kStored ||
        table->database != database->id) {
      return SqlError(sqlstate::kWrongObjectType,
                      "only tables and materialized views can be checked");
    }
    RETURN_IF_ERROR(rights.RequireOwner(*table));
    request.add_tables(table->id.value());
    names.push_back(QuoteQualified(table->schema, table->name));
  }
  if (arguments.size() > 1 && arguments[1].boolean()) {
    if (!names.empty())
      return SqlError(sqlstate::kInvalidParameter, "pass either tables or cluster, not both");
    RETURN_IF_ERROR(rights.RequireSuperuser("check the cluster"));
    return JobSpec{check::kJobKind, "cluster", frame.user(), request.SerializeAsString()};
  }
  if (names.empty()) RETURN_IF_ERROR(rights.RequireOwner(*database));
  request.set_database(database->id.value());
  const std::string tables = absl::StrCat("tables ", absl::StrJoin(names, ", "), " of ");
  return JobSpec{check::kJobKind,
                 absl::StrCat(names.empty() ? "" : tables, "database ", database->name),
                 frame.user(), request.SerializeAsString()};
}

Task<absl::StatusOr<Datum>> StartCheck(const Function* self, Row arguments, Frame* frame) {
  LoopShared& node = frame->session().database;
  CO_RETURN_IF_ERROR(co_await node.world().level().Require(runtime::feature::kCheckJob));
  CO_RETURN_IF_ERROR(CheckNotCopying(frame->catalog()));
  // The job would not see the block's changes.
  if (frame->block().is_explicit()) {
    co_return SqlError(sqlstate::kActiveTransaction,
                       absl::StrCat(self->name, "() cannot run inside a transaction block"));
  }
  CO_ASSIGN_OR_RETURN(JobSpec spec, MakeCheckJob(arguments, *frame));
  CO_ASSIGN_OR_RETURN(const JobId id, co_await node.jobs().Start(std::move(spec)));
  co_return Datum(id);
}

bool MayReadAllOf(const Table* table, const Catalog& catalog, const Rights& rights) {
  if (rights.is_superuser()) return true;
  return table != nullptr && table->database == catalog.scope().database &&
         rights.RequireOnSchema(table->schema, privilege::kUsage).ok() &&
         (rights.On(*table) & privilege::kSelect) != 0 && !rights.IsSubjectToPolicies(*table);
}

absl::StatusOr<Datum> RowsOfCheck(const Function& self, const std::string& result,
                                  const Catalog& catalog) {
  check::pb::Report report;
  if (!report.ParseFromString(result)) return absl::DataLossError("a job's result is damaged");
  const Rights rights(catalog);
  Array rows;
  for (const check::pb::Problem& one : report.problems()) {
    const Table* const table = catalog.FindTable(TableId(one.table()));
    const bool shows_key = MayReadAllOf(table, catalog, rights);
    // The error of a function may quote anything that the table's owner can read.
    const bool shows_detail = rights.is_superuser() || (shows_key && rights.Owns(*table));
    const std::string problem =
        one.unlisted() == 0 ? one.problem()
                            : absl::StrCat("further problems, not listed: ", one.unlisted());
    rows.elements.emplace_back(
        Record{self.result,
               {TextOrNull(one.database()), TextOrNull(one.relation()), Text(one.object()),
                shows_key ? TextOrNull(one.key()) : Datum(), Text(problem),
                shows_detail ? TextOrNull(one.detail()) : Datum(), TextOrNull(one.remedy())}});
  }
  return Datum(std::move(rows));
}

Task<absl::StatusOr<Datum>> ListCheckProblems(const Function* self, Row arguments, Frame* frame) {
  Jobs& jobs = frame->session().database.jobs();
  CO_ASSIGN_OR_RETURN(const JobRecord job, co_await jobs.Find(arguments[0].integer()));
  if (job.spec.kind != check::kJobKind)
    co_return SqlError(sqlstate::kWrongObjectType, absl::StrCat("job ", job.id, " is no check"));
  CO_ASSIGN_OR_RETURN(const std::string result, co_await jobs.Await(job.id));
  co_return RowsOfCheck(*self, result, frame->catalog());
}

// Returns the result of the job.
Task<absl::StatusOr<std::string>> StartAndAwaitCheck(const Function* self, Row arguments,
                                                     Frame* frame) {
  constexpr runtime::Duration kCancelMax = std::chrono::seconds(5);
  CO_ASSIGN_OR_RETURN(const Datum id, co_await StartCheck(self, std::move(arguments), frame));
  Jobs& jobs = frame->session().database.jobs();
  absl::StatusOr<std::string> result = co_await jobs.Await(id.integer());
  if (result.ok()) co_return result;
  // If the statement was cancelled, the job is still running.
  std::ignore =
      co_await runtime::Shielded(runtime::WithTimeout(kCancelMax, jobs.Cancel(id.integer())));
  co_return result.status();
}

Task<absl::StatusOr<Datum>> RunCheck(const Function* self, Row arguments, Frame* frame) {
  CO_ASSIGN_OR_RETURN(const std::string result,
                      co_await StartAndAwaitCheck(self, std::move(arguments), frame));
  co_return RowsOfCheck(*self, result, frame->catalog());
}

// The functions of amcheck. They check the whole table, which covers what their options ask for.
Task<absl::StatusOr<Datum>> CheckOneIndex(const Function* self, Row arguments, Frame* frame) {
  const CatalogObject found =
      FindObject(frame->catalog(), static_cast<uint32_t>(arguments[0].integer()));
  if (!IsInPgClass(found) || found.index == nullptr)
    co_return SqlError(sqlstate::kWrongObjectType, self->name + "() takes an index");
  if (found.index->method != IndexMethod::kBtree || found.table->partitioning) {
    co_return SqlError(sqlstate::kFeatureNotSupported,
                       self->name + "() takes only a B-tree index that is not partitioned");
  }
  const std::string index = "index " + QuoteIdentifier(found.index->name);
  Row tables(1, Datum(Array{{Datum(static_cast<int64_t>(found.table->id.value()))}}));
  CO_ASSIGN_OR_RETURN(const std::string result,
                      co_await StartAndAwaitCheck(self, std::move(tables), frame));
  check::pb::Report report;
  if (!report.ParseFromString(result)) co_return absl::DataLossError("a job's result is damaged");
  for (const check::pb::Problem& one : report.problems()) {
    if (one.object() != index && one.object() != "rows") continue;
    co_return SqlError({.sqlstate = "XX002",
                        .message = index + " has failed its check",
                        .detail = one.problem(),
                        .hint = "isochron.check() lists the problems and their remedies."});
  }
  co_return VoidValue();
}

constexpr unsigned kStartsCheck = kLastingEffect | kUnrepeatable;
constexpr FunctionEntry kCheckFunctions[] = {
    {"check(tables regclass[] = {}, cluster bool = false) setof database text, relation text, "
     "object text, key text, problem text, detail text, remedy text",
     RunCheck, kStartsCheck},
    {"start_check(tables regclass[] = {}, cluster bool = false) int8", StartCheck, kStartsCheck},
    {"check_problems(job int8) setof database text, relation text, object text, key text, "
     "problem text, detail text, remedy text",
     ListCheckProblems},
};
constexpr FunctionEntry kAmcheckFunctions[] = {
    {"bt_index_check(index regclass, heapallindexed bool?) void", CheckOneIndex,
     kStartsCheck | kForSuperusers},
    {"bt_index_parent_check(index regclass, heapallindexed bool?, rootdescend bool?) void",
     CheckOneIndex, kStartsCheck | kForSuperusers},
};

}  // namespace

FunctionEntries CheckFunctions() { return kCheckFunctions; }
FunctionEntries AmcheckFunctions() { return kAmcheckFunctions; }

}  // namespace sql

#include "server/sharding/placement_builtins.h"

#include <functional>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/tasks/run_on.h"
#include "server/features.h"
#include "server/node_services.h"
#include "shardmaster/kernel/placement_request.h"
#include "sql/engine/catalog/rights/cluster_privileges.h"
#include "sql/engine/define/placements/placements.h"
#include "sql/engine/frame/frame.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/frame/transaction/sql_transaction.h"
#include "sql/engine/migration/migration.h"
#include "sql/engine/types/error.h"
#include "sql/services/audit/auditing.h"

namespace server {

using runtime::Task;
using sql::Datum;

namespace {

using PlacementEdit = std::function<absl::StatusOr<sql::CatalogChanges>(const sql::Catalog&)>;

Task<absl::Status> EditPlacements(sql::Frame* caller, PlacementEdit edit) {
  CO_RETURN_IF_ERROR(
      co_await caller->session().database.world().level().Require(runtime::feature::kPlacements));
  // The calling query goes on with the catalog that it was planned with.
  sql::Frame frame(caller, nullptr, caller->transaction());
  frame.transaction()->Begin();
  CO_RETURN_IF_ERROR(co_await frame.UseCatalogOfTransaction());
  CO_RETURN_IF_ERROR(co_await frame.UseCatalogWithRoles());
  CO_RETURN_IF_ERROR(sql::RequireClusterPrivilege(sql::Rights(frame.catalog()), frame.catalog(),
                                                  sql::ClusterPrivilege::kPlace));
  CO_ASSIGN_OR_RETURN(sql::CatalogChanges changes, edit(frame.catalog()));
  sql::Migration& migration = frame.transaction()->migration();
  migration.Apply(migration.StepOf(std::move(changes)));
  co_return sql::AuditChange(frame, {.event = "schema", .command = "PLACEMENT"});
}

std::string DescribePlacement(const sql::NamedPlacement& placement) {
  std::string text = "voters " + CountsText(placement.voters);
  if (!placement.witnesses.empty()) text += "; witnesses " + CountsText(placement.witnesses);
  if (!placement.read_only.empty()) text += "; read-only " + CountsText(placement.read_only);
  if (!placement.leaders.empty()) text += "; leaders " + absl::StrJoin(placement.leaders, ", ");
  return absl::StrCat(text, "; survives ", SurviveName(placement.survive));
}

absl::StatusOr<sql::NamedPlacement> PlacementFromArguments(const sql::Row& arguments) {
  absl::StatusOr<sql::NamedPlacement> placement = shardmaster::DerivePlacement(
      {arguments[0].text(), arguments[1].text(), arguments[2].text(), arguments[3].text(),
       arguments[4].text(), arguments[5].text(), arguments[6].text()});
  if (placement.ok()) return placement;
  return sql::SqlError(sql::sqlstate::kInvalidParameter, placement.status().message());
}

template <auto kEdit>
Task<absl::StatusOr<Datum>> DefinePlacement(const sql::Function*, sql::Row arguments,
                                            sql::Frame* frame) {
  constexpr size_t kArguments = 7;
  arguments.resize(kArguments);
  for (Datum& argument : arguments) {
    if (argument.is_null()) argument = Datum("");
  }
  CO_ASSIGN_OR_RETURN(const sql::NamedPlacement placement, PlacementFromArguments(arguments));
  NodeServices& node = NodeServices::Of(*frame);
  CO_RETURN_IF_ERROR(co_await runtime::RunOn(node.home, node.shards.CheckNodesFor(placement)));
  CO_RETURN_IF_ERROR(co_await EditPlacements(
      frame, [&placement](const sql::Catalog& catalog) { return kEdit(catalog, placement); }));
  co_return Datum(DescribePlacement(placement));
}

Task<absl::StatusOr<Datum>> DropNamedPlacement(const sql::Function*, sql::Row arguments,
                                               sql::Frame* frame) {
  const std::string name = arguments[0].text();
  CO_RETURN_IF_ERROR(co_await EditPlacements(
      frame, [&name](const sql::Catalog& catalog) { return sql::DropPlacement(catalog, name); }));
  co_return Datum(absl::StrCat("placement \"", name, "\" is dropped"));
}

constexpr unsigned kEditsPlacements =
    sql::kInTransaction | sql::kReadsRows | sql::kWritesRows | sql::kAuditsItself;
constexpr sql::FunctionEntry kPlacementFunctions[] = {
    {"create_placement(name text, regions text = '', survive text = '', voters text = '', "
     "witnesses text = '', read_only text = '', leaders text = '') text",
     DefinePlacement<&sql::CreatePlacement>, kEditsPlacements | sql::kTakesNulls},
    {"alter_placement(name text, regions text = '', survive text = '', voters text = '', "
     "witnesses text = '', read_only text = '', leaders text = '') text",
     DefinePlacement<&sql::AlterPlacement>, kEditsPlacements | sql::kTakesNulls},
    {"drop_placement(name text) text", DropNamedPlacement, kEditsPlacements},
};

}  // namespace

sql::FunctionTable PlacementFunctions() {
  return {"Schema isochron", kPlacementFunctions, "isochron", {}, 0, runtime::Level::k2};
}

}  // namespace server

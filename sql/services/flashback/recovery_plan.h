// RecoveryPlan: the definitions with which tables of an old catalog come back.
//
// A table that still exists keeps its id and its present definition, and regains dropped columns.
// A dropped table is created anew, together with the dropped objects that it needs. Ids are never
// used twice, so these get new ones. sql/services/backup/rights/ decides about their rights.
//
// Nothing here waits. The catalogs and `dropped` outlive the plan.
#ifndef SQL_SERVICES_FLASHBACK_RECOVERY_PLAN_H_
#define SQL_SERVICES_FLASHBACK_RECOVERY_PLAN_H_

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/services/backup/renumbering.h"
#include "sql/services/backup/rights/roles.h"

namespace sql::flashback {

class RecoveryPlan {
 public:
  // With `into_schema`, all tables are created there as copies without foreign keys to others.
  // `dropped` is that of backup::Timeline.
  RecoveryPlan(const Catalog* then, const Catalog* now, const CatalogChanges* dropped,
               std::string into_schema)
      : then_(*then),
        now_(*now),
        time_{then, now, backup::Timeline::Scope::kRecovery, dropped, now->scope().database},
        into_schema_(std::move(into_schema)) {}

  // `named` are stored tables of the old catalog.
  absl::Status Make(const std::vector<const Table*>& named);

  // The tables with their partitions, and their sequences, by their old ids.
  const std::set<TableId>& tables() const { return tables_; }
  const std::set<TableId>& sequences() const { return sequences_; }
  const CatalogChanges& created() const { return objects_.created; }
  // Maps the existing objects that the created ones use.
  const backup::Renumbering& kept() const { return objects_.reused; }
  // Sentences about what does not come back as it was. Changes() adds to them.
  const std::vector<std::string>& omissions() const { return omissions_; }

  // `ids` extends kept() by the created objects.
  absl::StatusOr<CatalogChanges> Changes(const backup::Renumbering& ids);

 private:
  absl::Status Create(const Object& old);
  absl::Status Need(ObjectId id);
  absl::Status CheckNamesAreFree(const Object& object) const;
  void CutTies(Table* table);
  absl::Status Keep(const Table& old, const Table& present);
  absl::Status RegainColumn(const Column& column, Table* table) const;
  // Returns the grantees and the owner who may read the column now, and could not then. Null means
  // any column.
  std::vector<std::string> NewReaders(const Table& old, const Table& present,
                                      const Column* column) const;
  void NoteLostDependents(const Table& old);

  const Catalog& then_;
  const Catalog& now_;
  const backup::Timeline time_;
  const std::string into_schema_;
  std::set<TableId> tables_;
  std::set<TableId> sequences_;
  backup::Returning objects_;
  ObjectSet named_;  // The created objects whose names are checked.
  CatalogChanges altered_;
  std::vector<std::string> omissions_;
};

}  // namespace sql::flashback

#endif  // SQL_SERVICES_FLASHBACK_RECOVERY_PLAN_H_

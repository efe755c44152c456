// TablesEditor: the tables of a catalog while a statement changes them.
//
// An editor lives for one call of a CatalogChange. Look tables up again after each modification,
// which may invalidate returned pointers.
#ifndef SQL_SCHEMA_TABLES_EDITOR_H_
#define SQL_SCHEMA_TABLES_EDITOR_H_

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/catalog/table.h"
#include "sql/syntax/expression.h"

namespace sql {

class TablesEditor {
 public:
  using Tables = std::vector<std::shared_ptr<const Table>>;

  explicit TablesEditor(Tables* tables) : tables_(*tables) {}

  // These return null if there is no such table.
  const Table* Find(std::string_view name) const;
  const Table* Find(TableId id) const;
  const Table* FindIndexOwner(std::string_view index) const;
  // Whether a table or an index has this name.
  bool IsTaken(std::string_view name) const;
  // Fails with 42P01 if there is no such table.
  absl::StatusOr<const Table*> Require(const syntax::Name& name, int position) const;
  // Fails if the table has a pending change. waits_for() then returns that change's claim, and the
  // caller retries once the claim is gone.
  absl::Status RequireIdle(const Table& table);
  uint64_t waits_for() const { return waits_for_; }
  // Returns the tables that are interleaved in table `id`.
  std::vector<const Table*> InterleavedIn(TableId id) const;

  void Add(Table table);
  // Replaces the table with a copy, which the caller may modify until the next Edit(). CHECKs that
  // the table exists.
  Table* Edit(TableId id);
  void Remove(TableId id);

 private:
  Tables& tables_;
  uint64_t waits_for_ = 0;
};

}  // namespace sql

#endif  // SQL_SCHEMA_TABLES_EDITOR_H_

// RowJob: the work of a schema change on the existing rows of one table, as a function of those
// rows.
//
// A job validates rows and derives index entries from them. It does not decide where rows are read
// and entries are written: in the client's transaction, or in an online build (online_builds.h).
#ifndef SQL_ENGINE_MIGRATION_ROW_JOB_H_
#define SQL_ENGINE_MIGRATION_ROW_JOB_H_

#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/define/edit_schema.h"
#include "sql/engine/exec/execute.h"
#include "sql/engine/exec/spill/memory_budget.h"
#include "sql/engine/migration/index_progress.h"
#include "sql/engine/rows/row_codec.h"

namespace sql {

class EntryList;  // Defined in entry_list.h.

// The entries of some rows can be far larger than those rows, so a caller takes about this size of
// them at once.
inline constexpr size_t kDerivedBytesMax = 4 << 20;

// The definitions before and after a statement, and the session that runs it.
struct RowJobContext {
  std::shared_ptr<const Catalog> before;
  std::shared_ptr<const Catalog> after;
  // An online build uses it until the commit, long after its statement has ended.
  std::shared_ptr<const SessionFacts> session = nullptr;
  MemoryLimits memory = {};
  IndexProgress* progress = nullptr;
  // Waits for the holders of LOCK TABLE before an online build marks their tables. The locks are
  // those of the returned transaction, or of the client's if that is null. Call it only while the
  // statement runs.
  std::function<runtime::Task<absl::StatusOr<std::unique_ptr<RowAccess>>>()> lock_tables = {};
  // The table in `before` whose rows a rewrite reads, if it has another id than the one it writes.
  std::optional<TableId> source = {};
  // If set, it returns the session for the functions of a table's index. For a null index, it
  // returns the `session` for the other work on the table.
  std::function<absl::StatusOr<std::shared_ptr<const SessionFacts>>(const Table&, const Index*)>
      session_for = {};
};

class RowJob {
 public:
  virtual ~RowJob() = default;

  virtual const RowJobContext& context() const = 0;
  // The table whose rows are scanned, in its new definition, and any other table that is read.
  virtual std::vector<const Table*> inputs() const = 0;
  // The range to scan. Add() and Retract() ignore the rows of other tables.
  virtual txn::KeyRange range() const = 0;
  // The indexes that the job fills.
  virtual std::vector<IndexId> outputs() const { return {}; }
  // Whether one of them lies among the rows of other tables, where transactions hold locks.
  bool SharesRange() const;
  // Whether one of them has an exclusion constraint, which only Store() checks.
  bool Excludes() const;
  // Whether Add() depends only on its rows, so that several threads may run it at once.
  virtual bool is_self_contained() const { return false; }
  // Must precede Add() if Retract() will be called.
  virtual void RunOnline(uint64_t /*claim*/) {}

  struct Entry {
    StoredRow stored;
    // No other entry may start with this number of bytes of the key; 0 if there is no such rule. It
    // is the whole key, except for a deferrable constraint.
    size_t unique_bytes = 0;
  };
  using Entries = std::vector<Entry>;

  // Validates rows that came from `source`, and returns their entries.
  virtual runtime::Task<absl::StatusOr<Entries>> Add(RowAccess* source,
                                                     std::vector<txn::ScannedRow> rows) = 0;
  // Writes entries. Fails with 23505 if one has a duplicate, and with 23P01 for an exclusion.
  virtual runtime::Task<absl::Status> Store(RowAccess* target, const Entries* entries) const = 0;
  // Returns that error for an entry with `unique_bytes`.
  virtual absl::Status Duplicate(const Entry& entry) const;
  // Takes old versions of input rows that have changed in `source`, and returns the keys to delete.
  virtual runtime::Task<absl::StatusOr<std::vector<txn::Key>>> Retract(
      RowAccess* source, std::vector<txn::ScannedRow> rows) = 0;

  // The columns from which the job can work without the stored rows, if there are such.
  struct Columns {
    const Catalog* catalog = nullptr;
    const Table* table = nullptr;
    std::vector<size_t> positions = {};
  };
  virtual std::optional<Columns> columns() const { return std::nullopt; }
  // Like Add(), for committed rows with those columns. It takes rows from the front of the
  // selection, until none is left or `entries` has kDerivedBytesMax.
  virtual runtime::Task<absl::Status> AddColumns(ColumnBatch* rows, EntryList* entries);
};

// Gives the job the rows from `*next` on, until their entries take kDerivedBytesMax, and advances
// `*next`.
runtime::Task<absl::StatusOr<RowJob::Entries>> AddSomeRows(RowJob* job, RowAccess* source,
                                                           std::vector<txn::ScannedRow>* rows,
                                                           size_t* next);

// Does all of `work` but its foreign keys. Returns null if nothing is left to do.
absl::StatusOr<std::unique_ptr<RowJob>> MakeTableJob(const RowWork& work,
                                                     const RowJobContext& context);
// Validates a foreign key of a table in `context.after`. `detached` is that of RowWork.
std::unique_ptr<RowJob> MakeForeignKeyJob(const Table* table, const ForeignKey* key,
                                          std::string detached, const RowJobContext& context);

// Returns an expression that fails if the column's value, at `slot` of a row, violates a valid
// constraint of a domain. That includes the domains in arrays and composite types.
absl::StatusOr<ExpressionPtr> BindStoredDomains(const Catalog& catalog, const Column& column,
                                                size_t slot);

// Decodes the whole rows of one table.
class TableRows {
 public:
  TableRows(const Catalog& catalog, const Table& table);

  const txn::KeyRange& range() const { return range_; }
  // Leaves these columns null from now on. They must not be in the primary key.
  void Omit(const std::vector<size_t>& columns) { decoder_.Omit(columns); }
  // Returns nullopt for a key that is not one of the table's rows.
  absl::StatusOr<std::optional<Row>> Decode(const txn::ScannedRow& stored) const;
  absl::StatusOr<std::vector<Row>> DecodeAll(const std::vector<txn::ScannedRow>& stored) const;

 private:
  const Table& table_;
  std::unique_ptr<const IndexCodec> codec_;
  txn::KeyRange range_;
  RowDecoder decoder_;
};

}  // namespace sql

#endif  // SQL_ENGINE_MIGRATION_ROW_JOB_H_

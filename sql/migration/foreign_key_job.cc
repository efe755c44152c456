// The RowJob that validates a foreign key.
#include <utility>

#include "runtime/status_macros.h"
#include "sql/exec/write/foreign_key_check.h"
#include "sql/migration/row_job.h"

namespace sql {

using runtime::Task;

namespace {

class ForeignKeyJob final : public RowJob {
 public:
  ForeignKeyJob(const Table* table, const ForeignKey* key, const RowJobContext& context)
      : context_(context),
        table_(*table),
        key_(*key),
        referenced_(*context.after->FindTable(key->referenced_table)),
        rows_(*context.after, table_),
        referenced_rows_(*context.after, referenced_) {}

  const RowJobContext& context() const override { return context_; }
  std::vector<const Table*> inputs() const override { return {&table_, &referenced_}; }
  txn::KeyRange range() const override { return rows_.range(); }

  Task<absl::StatusOr<Entries>> Add(RowAccess* source, std::vector<txn::ScannedRow> rows) override {
    CO_ASSIGN_OR_RETURN(const std::vector<Row> added, rows_.DecodeAll(rows));
    CO_RETURN_IF_ERROR(co_await ValidateReferences(ContextOn(source), &table_, &key_, &added));
    co_return Entries();
  }

  Task<absl::Status> Store(RowAccess*, const Entries*) const override {
    co_return absl::OkStatus();
  }

  // A change of a referenced row can break a reference that was found valid before.
  Task<absl::StatusOr<std::vector<txn::Key>>> Retract(RowAccess* source,
                                                      std::vector<txn::ScannedRow> rows) override {
    CO_ASSIGN_OR_RETURN(const std::vector<Row> gone, referenced_rows_.DecodeAll(rows));
    CO_RETURN_IF_ERROR(co_await ValidateVanishedParents(ContextOn(source), &table_, &key_, &gone));
    co_return std::vector<txn::Key>();
  }

 private:
  CheckContext ContextOn(RowAccess* source) const {
    return {.rows = source, .catalog = context_.after.get(), .format = &context_.session->format()};
  }

  const RowJobContext context_;
  const Table& table_;
  const ForeignKey& key_;
  const Table& referenced_;
  const TableRows rows_;
  const TableRows referenced_rows_;
};

}  // namespace

std::unique_ptr<RowJob> MakeForeignKeyJob(const Table* table, const ForeignKey* key,
                                          const RowJobContext& context) {
  return std::make_unique<ForeignKeyJob>(table, key, context);
}

}  // namespace sql

// The RowJob that validates a foreign key.
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/exec/write/foreign_key_check.h"
#include "sql/engine/migration/row_job.h"
#include "sql/engine/plan/bind/table_expression.h"
#include "sql/engine/types/error.h"

namespace sql {

using runtime::Task;

namespace {

class ForeignKeyJob final : public RowJob {
 public:
  ForeignKeyJob(const Table* table, const ForeignKey* key, std::string detached,
                const RowJobContext& context)
      : context_(context),
        table_(*table),
        key_(*key),
        detached_(std::move(detached)),
        referenced_(context.after->TreeOf(*context.after->FindTable(key->referenced_table))),
        rows_(*context.after, table_) {
    std::erase_if(referenced_, [](const Table* each) { return each->partitioning.has_value(); });
  }

  const RowJobContext& context() const override { return context_; }
  std::vector<const Table*> inputs() const override {
    std::vector<const Table*> tables = referenced_;
    tables.insert(tables.begin(), &table_);
    return tables;
  }
  txn::KeyRange range() const override { return rows_.range(); }

  Task<absl::StatusOr<Entries>> Add(RowAccess* source, std::vector<txn::ScannedRow> rows) override {
    CO_ASSIGN_OR_RETURN(const std::vector<Row> added, rows_.DecodeAll(rows));
    if (!added.empty()) CO_RETURN_IF_ERROR(CheckParentKeys());
    const absl::Status valid =
        co_await ValidateReferences(ContextOn(source), &table_, &key_, &added);
    if (valid.ok()) co_return Entries();
    if (detached_.empty() || !HasState(valid, sqlstate::kForeignKeyViolation)) co_return valid;
    ErrorReport report = ReportOf(valid);
    report.message = absl::StrCat("removing partition \"", detached_,
                                  "\" violates foreign key constraint \"", key_.name, "\"");
    co_return SqlError(std::move(report));
  }

  Task<absl::Status> Store(RowAccess*, const Entries*) const override {
    co_return absl::OkStatus();
  }

  // A change of a referenced row can break a reference that was found valid before.
  Task<absl::StatusOr<std::vector<txn::Key>>> Retract(RowAccess* source,
                                                      std::vector<txn::ScannedRow> rows) override {
    for (const Table* parent : referenced_) {
      CO_ASSIGN_OR_RETURN(const std::vector<Row> gone,
                          TableRows(*context_.after, *parent).DecodeAll(rows));
      if (gone.empty()) continue;
      CO_RETURN_IF_ERROR(
          co_await ValidateVanishedParents(ContextOn(source), &table_, &key_, parent, &gone));
    }
    co_return std::vector<txn::Key>();
  }

 private:
  absl::Status CheckParentKeys() const {
    ASSIGN_OR_RETURN(const BoundReference reference, BindReference(*context_.after, table_, key_));
    return CheckParentKeysAreCurrent(reference);
  }
  CheckContext ContextOn(RowAccess* source) const {
    return {.rows = source, .catalog = context_.after.get(), .format = &context_.session->format()};
  }

  const RowJobContext context_;
  const Table& table_;
  const ForeignKey& key_;
  const std::string detached_;
  std::vector<const Table*> referenced_;  // The referenced table, or its leaves.
  const TableRows rows_;
};

}  // namespace

std::unique_ptr<RowJob> MakeForeignKeyJob(const Table* table, const ForeignKey* key,
                                          std::string detached, const RowJobContext& context) {
  return std::make_unique<ForeignKeyJob>(table, key, std::move(detached), context);
}

}  // namespace sql

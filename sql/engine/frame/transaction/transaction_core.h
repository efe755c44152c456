// TransactionCore: what an SqlTransaction shares with its reader and its commit.
//
// A transaction that is a single snapshot leaves `catalog`, `transaction` and `migration` unused.
//
// Owner:       the SqlTransaction, on its loop.
#ifndef SQL_ENGINE_FRAME_TRANSACTION_TRANSACTION_CORE_H_
#define SQL_ENGINE_FRAME_TRANSACTION_TRANSACTION_CORE_H_

#include <memory>

#include "sql/engine/catalog/key_space.h"
#include "sql/engine/frame/transaction/lazy_transaction.h"
#include "sql/engine/frame/transaction/transaction_options.h"
#include "sql/engine/frame/transaction/transaction_parts.h"
#include "sql/engine/migration/migration.h"
#include "sql/engine/migration/schema_service.h"
#include "sql/engine/migration/transaction_catalog.h"

namespace sql {

struct TransactionCore {
  TransactionCore(SchemaService* service, const SqlTransactionOptions& chosen)
      : schema(*service), options(chosen) {}

  // Records that the transaction relies on a definition. Returns null for a snapshot and for a
  // system table, and otherwise a record that is valid until the next call.
  TransactionCatalog::Usage* Use(TableId object) {
    if (catalog.committed() == nullptr || object.value() < kFirstTableId) return nullptr;
    return &catalog.Use(object);
  }

  SchemaService& schema;
  const SqlTransactionOptions options;
  TransactionParts parts;
  Joined<TransactionCatalog> catalog{&parts, &schema.catalogs()};
  Joined<LazyTransaction> transaction{&parts, &schema, &options, &catalog};
  std::unique_ptr<Migration> migration;  // Null until a statement changes the schema.
  bool several_statements = false;       // A statement has run inside another one.
  bool one_read = false;                 // The transaction will make only one read.
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_TRANSACTION_TRANSACTION_CORE_H_

#include "sql/engine/migration/build_keys.h"

#include "sql/engine/catalog/key_space.h"
#include "storage/coding.h"
#include "storage/key_encoding.h"

namespace sql {

namespace {

storage::Key BuildPrefix(TableId root, uint64_t claim) {
  storage::Key prefix = IndexPrefix(root, IndexId(0)) + "w";
  storage::AppendFixed64(claim, &prefix);
  return prefix;
}

storage::Key ChangeLogPrefix(TableId root, uint64_t claim) {
  return BuildPrefix(root, claim) + "c";
}

}  // namespace

const Table& RootOf(const Catalog& catalog, const Table& table) {
  const Table* root = &table;
  while (root->interleave_in) root = catalog.FindTable(*root->interleave_in);
  return *root;
}

storage::KeyRange BuildRange(TableId root, uint64_t claim) {
  return storage::PrefixRange(BuildPrefix(root, claim));
}

storage::KeyRange ChangeLogRange(TableId root, uint64_t claim) {
  return storage::PrefixRange(ChangeLogPrefix(root, claim));
}

storage::Key ChangeLogKey(uint64_t claim, absl::string_view row, const txn::TransactionId& writer) {
  storage::Key key = ChangeLogPrefix(TableOfKey(row), claim);
  storage::AppendBytes(row, &key);
  txn::AppendTransactionId(writer, &key);
  return key;
}

absl::StatusOr<storage::Key> ChangedRow(absl::string_view log_key) {
  storage::Decoder rest(log_key.substr(ChangeLogPrefix(TableId(), 0).size()));
  const absl::string_view row = rest.TakeBytes();
  if (rest.failed()) return absl::DataLossError("a key of a change log is malformed");
  return storage::Key(row);
}

storage::Key LedgerPrefix(TableId table, uint64_t claim, IndexId primary) {
  storage::Key prefix = BuildPrefix(table, claim) + "l";
  storage::AppendFixed32(primary.value(), &prefix);
  return prefix;
}

}  // namespace sql

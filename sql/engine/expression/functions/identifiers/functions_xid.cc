// The functions of xid, pg_snapshot and txid_snapshot that need no transaction.
#include <algorithm>
#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/expression/casts/casts.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/numbers/transaction_types.h"
#include "sql/engine/types/numbers/unsigned_value.h"
#include "sql/engine/types/plain_values.h"
#include "sql/engine/types/value_limit.h"

namespace sql {
namespace {

Datum IdAsResult(const Function& self, uint64_t id) {
  return self.result.id == TypeId::kXid8 ? UnsignedDatum(id) : Datum(static_cast<int64_t>(id));
}

template <uint64_t IdSnapshot::* kBound>
absl::StatusOr<Datum> BoundOfSnapshot(const Function& self, const std::string& text) {
  ASSIGN_OR_RETURN(const IdSnapshot snapshot, IdSnapshot::Parse(text));
  return IdAsResult(self, snapshot.*kBound);
}

absl::StatusOr<Array> OpenInSnapshot(const Function& self, const std::string& text) {
  ASSIGN_OR_RETURN(const IdSnapshot snapshot, IdSnapshot::Parse(text));
  ArrayBuilder ids;
  for (const uint64_t id : snapshot.open) RETURN_IF_ERROR(ids.Add(IdAsResult(self, id)));
  return ids.Finish();
}

absl::StatusOr<bool> IsVisibleInSnapshot(const Function& self, const Datum& value,
                                         const std::string& text) {
  ASSIGN_OR_RETURN(const IdSnapshot snapshot, IdSnapshot::Parse(text));
  const uint64_t id = self.arguments[0].id == TypeId::kXid8
                          ? UnsignedOf(value)
                          : static_cast<uint64_t>(value.integer());
  return id < snapshot.xmax && !std::ranges::binary_search(snapshot.open, id);
}

template <bool kEqual>
bool XidMatchesInteger(int64_t id, int64_t number) {
  return (id == static_cast<uint32_t>(number)) == kEqual;
}

int64_t XidOfXid8(const Datum& id) { return static_cast<uint32_t>(UnsignedOf(id)); }
int64_t CompareXid8s(int64_t a, int64_t b) { return ComparePlain(a, b); }

// The binder replaces a call whose argument is xmin (sql/engine/plan/bind/row_version.h).
absl::StatusOr<Datum> RefuseAllButXmin(const Function& self, int64_t /*id*/) {
  return NotSupported(self.name + "() of another xid than the system column xmin");
}

constexpr FunctionEntry kTransactionIdFunctions[] = {
    {"=(xid, int4) bool", Wrap<XidMatchesInteger<true>>},
    {"<>(xid, int4) bool", Wrap<XidMatchesInteger<false>>},
    {"xid8cmp(xid8, xid8) int4", Wrap<CompareXid8s>},
    {"age(xid) int4", Wrap<RefuseAllButXmin>, kStable},
    {"pg_xact_commit_timestamp(xid) timestamptz", Wrap<RefuseAllButXmin>, kStable},
    {"pg_snapshot_xmin(pg_snapshot) xid8", Wrap<BoundOfSnapshot<&IdSnapshot::xmin>>},
    {"pg_snapshot_xmax(pg_snapshot) xid8", Wrap<BoundOfSnapshot<&IdSnapshot::xmax>>},
    {"pg_snapshot_xip(pg_snapshot) setof xid8", Wrap<OpenInSnapshot>},
    {"pg_visible_in_snapshot(xid8, pg_snapshot) bool", Wrap<IsVisibleInSnapshot>},
    {"txid_snapshot_xmin(txid_snapshot) int8", Wrap<BoundOfSnapshot<&IdSnapshot::xmin>>},
    {"txid_snapshot_xmax(txid_snapshot) int8", Wrap<BoundOfSnapshot<&IdSnapshot::xmax>>},
    {"txid_snapshot_xip(txid_snapshot) setof int8", Wrap<OpenInSnapshot>},
    {"txid_visible_in_snapshot(int8, txid_snapshot) bool", Wrap<IsVisibleInSnapshot>},
};

constexpr CastEntry kTransactionIdCasts[] = {
    {"xid(xid8) xid", Wrap<XidOfXid8>, CastContext::kExplicit},
};

}  // namespace

FunctionEntries TransactionIdFunctions() { return kTransactionIdFunctions; }
absl::Span<const CastEntry> TransactionIdCasts() { return kTransactionIdCasts; }

}  // namespace sql

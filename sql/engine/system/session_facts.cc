// The functions that describe the session, its transaction and its node.
#include <cmath>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/frame/await_passed.h"
#include "sql/engine/frame/frame.h"
#include "sql/engine/frame/settings/exact_time.h"
#include "sql/engine/frame/transaction/transaction_block.h"
#include "sql/engine/history/snapshot_name.h"
#include "sql/engine/syntax/scanning/secret_text.h"
#include "sql/engine/system/system_tables.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/format.h"
#include "sql/engine/types/numbers/unsigned_value.h"
#include "txn/gateway/writes/write_buffer.h"

namespace sql {

using runtime::Task;

namespace {

Task<absl::StatusOr<Datum>> NumberOfTransaction(const Function*, Row, Frame* frame) {
  SqlTransaction& transaction = *frame->transaction();
  if (frame->block().open()) CO_RETURN_IF_ERROR(co_await transaction.reader().FixSnapshot());
  CO_ASSIGN_OR_RETURN(const uint64_t id, co_await transaction.ids().Assign(frame));
  co_return Datum(static_cast<int64_t>(id));
}

Task<absl::StatusOr<Datum>> NumberIfAssigned(const Function* self, Row arguments, Frame* frame) {
  const SqlTransaction& transaction = *frame->transaction();
  const txn::WriteBuffer* const writes = transaction.writes();
  if (transaction.number() == 0 && (writes == nullptr || writes->empty())) co_return Datum();
  co_return co_await NumberOfTransaction(self, std::move(arguments), frame);
}

template <WaitingBody kNumber>
Task<absl::StatusOr<Datum>> AsXid8(const Function* self, Row arguments, Frame* frame) {
  CO_ASSIGN_OR_RETURN(const Datum number, co_await kNumber(self, std::move(arguments), frame));
  co_return number.is_null() ? Datum() : UnsignedDatum(static_cast<uint64_t>(number.integer()));
}

// A serializable transaction reads at this snapshot from now on (TX-EXPORT).
Task<absl::StatusOr<Datum>> SnapshotOfIds(const Function*, Row, Frame* frame) {
  SqlTransaction& transaction = *frame->transaction();
  runtime::Timestamp time = frame->snapshot();
  if (time == runtime::Timestamp::Min()) {
    CO_ASSIGN_OR_RETURN(time, co_await transaction.reader().ExportSnapshot());
  }
  // At the weaker levels, a schema change may evaluate a default before any query.
  if (time == runtime::Timestamp::Min())
    time = frame->session().database.catalogs().truetime().Now().latest;
  CO_ASSIGN_OR_RETURN(const IdSnapshot snapshot,
                      co_await transaction.ids().SnapshotAt(frame, time));
  co_return Datum(snapshot.ToText());
}

Task<absl::StatusOr<Datum>> StatusOfTransaction(const Function* self, Row arguments, Frame* frame) {
  const uint64_t id = self->arguments[0].id == TypeId::kXid8
                          ? UnsignedOf(arguments[0])
                          : static_cast<uint64_t>(arguments[0].integer());
  co_return co_await frame->transaction()->ids().StatusOf(frame, id);
}

Task<absl::StatusOr<Datum>> NameOfSnapshot(const Function*, Row, Frame* frame) {
  if (frame->block().has_savepoints()) {
    co_return SqlError(sqlstate::kActiveTransaction,
                       "cannot export a snapshot from a subtransaction");
  }
  CO_ASSIGN_OR_RETURN(const runtime::Timestamp snapshot,
                      co_await frame->transaction()->reader().ExportSnapshot());
  // TX-EXPORT: without this wait, the exporter could commit below the snapshot. Importers would
  // then see its writes.
  CO_RETURN_IF_ERROR(co_await AwaitPassed(frame, snapshot));
  co_return Datum(SnapshotName(snapshot));
}

Task<absl::StatusOr<Datum>> TextOfClient(const Function*, Row, Frame* frame) {
  const BoundStatement& statement = frame->ClientStatement();
  if (statement.written != nullptr)
    co_return Datum(syntax::WithoutSecretSettings(statement.written->text));
  // No statement of the client is running when a commit fires the deferred triggers of a text.
  const std::string* const source = statement.parsed->source();
  co_return Datum(source != nullptr ? syntax::WithoutSecretSettings(*source)
                                    : frame->session().record.query);
}

Task<absl::StatusOr<Datum>> AddressOfClient(const Function* self, Row, Frame* frame) {
  co_return PartOfAddress(self->result, frame->session().record.client_address);
}

Task<absl::StatusOr<Datum>> AddressOfServer(const Function* self, Row, Frame* frame) {
  co_return PartOfAddress(self->result, frame->session().server_address);
}

Task<absl::StatusOr<Datum>> SeedRandomNumbers(const Function*, Row arguments, Frame* frame) {
  const double seed = arguments[0].real();
  if (std::isnan(seed) || std::abs(seed) > 1) {
    co_return SqlError(sqlstate::kInvalidParameter,
                       absl::StrCat("setseed parameter ", seed, " is out of allowed range [-1,1]"));
  }
  frame->session().seeded.emplace(seed);
  co_return VoidValue();
}

Task<absl::StatusOr<Datum>> StartOfNode(const Function*, Row, Frame* frame) {
  co_return Datum(ToTimestamptz(frame->session().database.shared().started()));
}

Task<absl::StatusOr<Datum>> ChannelsOfSession(const Function*, Row, Frame* frame) {
  Array names;
  for (std::string& name : frame->session().channels.Names())
    names.elements.emplace_back(std::move(name));
  co_return Datum(std::move(names));
}

constexpr FunctionEntry kSessionFactFunctions[] = {
    {"txid_current() int8", NumberOfTransaction, kInTransaction | kOnAnyNode},
    {"txid_current_if_assigned() int8", NumberIfAssigned, kInTransaction | kOnAnyNode},
    // These two stay at home, because a node of release 0.2.0 would misread their results.
    {"pg_current_xact_id() xid8", AsXid8<NumberOfTransaction>, kInTransaction},
    {"pg_current_xact_id_if_assigned() xid8", AsXid8<NumberIfAssigned>, kInTransaction},
    {"pg_current_snapshot() pg_snapshot", SnapshotOfIds, kInTransaction | kReadsRows,
     runtime::Level::k3},
    {"txid_current_snapshot() txid_snapshot", SnapshotOfIds, kInTransaction | kReadsRows,
     runtime::Level::k3},
    {"pg_xact_status(xid8) text", StatusOfTransaction, kInTransaction, runtime::Level::k3},
    {"txid_status(int8) text", StatusOfTransaction, kInTransaction, runtime::Level::k3},
    {"pg_export_snapshot() text", NameOfSnapshot, kInTransaction | kReadsRows},
    {"current_query() text", TextOfClient},
    {"inet_client_addr() inet", AddressOfClient},
    {"inet_client_port() int4", AddressOfClient},
    {"pg_listening_channels() setof text", ChannelsOfSession},
    {"pg_postmaster_start_time() timestamptz", StartOfNode},
    {"pg_conf_load_time() timestamptz", StartOfNode, 0, runtime::Level::k3},
    {"inet_server_addr() inet", AddressOfServer, 0, runtime::Level::k3},
    {"inet_server_port() int4", AddressOfServer, 0, runtime::Level::k3},
    {"setseed(float8) void", SeedRandomNumbers, kLastingEffect | kRecorded, runtime::Level::k3},
};

}  // namespace

Datum PartOfAddress(const Type& wanted, absl::string_view address) {
  const size_t colon = address.rfind(':');
  if (int64_t port = 0; wanted == kIntegerType)
    return absl::SimpleAtoi(address.substr(colon + 1), &port) ? Datum(port) : Datum();
  address = absl::StripSuffix(absl::StripPrefix(address.substr(0, colon), "["), "]");
  return FromText(wanted, address, {}).value_or(Datum());
}

FunctionEntries SessionFactFunctions() { return kSessionFactFunctions; }

}  // namespace sql

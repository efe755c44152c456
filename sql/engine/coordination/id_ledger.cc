#include "sql/engine/coordination/id_ledger.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/key_space.h"
#include "storage/coding.h"

namespace sql {

using runtime::Task;

namespace {

constexpr size_t kAbortedIdsKept = 256;
constexpr uint64_t kDrawsPerSweep = 32;
// The low 32 bits of an id are its xid. They stay below this, for programs that read an integer.
constexpr uint64_t kLedgerXidEnd = uint64_t{1} << 31;
constexpr uint64_t kFirstNormalXid = 3;

uint64_t InNextEpoch(uint64_t id, uint64_t xid) {
  return ((id >> 32) + 1) << 32 | std::max(xid % kLedgerXidEnd, kFirstNormalXid);
}

std::string EncodeLedger(const IdLedger::State& state) {
  std::string bytes;
  for (const uint64_t number :
       {state.revision, state.next, state.known_from, uint64_t{state.open.size()}})
    storage::AppendVarint(number, &bytes);
  for (const auto& [id, token] : state.open) {
    storage::AppendVarint(state.next - id, &bytes);
    storage::AppendVarint(token, &bytes);
  }
  for (const uint64_t id : state.aborted) storage::AppendVarint(state.next - id, &bytes);
  return bytes;
}

absl::StatusOr<IdLedger::State> DecodeLedger(const std::optional<std::string>& row) {
  if (!row) return IdLedger::State();
  storage::Decoder in(*row);
  IdLedger::State state{in.TakeVarint(), in.TakeVarint(), in.TakeVarint()};
  for (uint64_t left = in.TakeVarint(); left > 0 && !in.failed(); --left) {
    const uint64_t id = state.next - in.TakeVarint();
    state.open[id] = in.TakeVarint();
  }
  while (!in.at_end() && !in.failed()) state.aborted.insert(state.next - in.TakeVarint());
  RETURN_IF_ERROR(in.Finish("the ledger of transaction ids"));
  return state;
}

// The outcome of the ledger's own commit is not that of the client's transaction, which may retry.
absl::Status AsErrorOfHolder(const absl::Status& status) {
  return absl::IsUnknown(status)
             ? absl::AbortedError("the ledger of transaction ids did not answer")
             : status;
}

}  // namespace

// As in PostgreSQL, xmax follows the highest id that has ended.
IdSnapshot IdLedger::State::AsSnapshot() const {
  IdSnapshot snapshot{.xmin = open.empty() ? next : open.begin()->first, .xmax = next};
  while (open.contains(snapshot.xmax - 1)) --snapshot.xmax;
  for (const auto& [id, token] : open) {
    if (id < snapshot.xmax) snapshot.open.push_back(id);
  }
  return snapshot;
}

txn::Key IdLedger::RowKey() const { return SystemKey(SystemRows::kIdLedgers, database_.value()); }

txn::Key IdLedger::KeyOfToken(uint64_t token) const {
  txn::Key key = RowKey();
  storage::AppendVarint(token, &key);
  return key;
}

Task<absl::StatusOr<IdLedger::State>> IdLedger::Read(txn::ReadBound bound) const {
  const std::unique_ptr<txn::ReadOnly> reads = gateway_.BeginReadOnly(bound);
  CO_ASSIGN_OR_RETURN(const txn::Values rows, co_await reads->Get({RowKey()}));
  co_return DecodeLedger(rows.front());
}

Task<absl::StatusOr<IdLedger::State>> IdLedger::Lock(txn::Transaction* transaction) const {
  CO_ASSIGN_OR_RETURN(
      const txn::Values rows,
      co_await transaction->Get({RowKey()}, txn::LockMode::kExclusive, txn::AtConflict::kWaitLast));
  co_return DecodeLedger(rows.front());
}

Task<absl::Status> IdLedger::DrawIn(txn::Transaction* transaction, std::optional<uint64_t> token,
                                    uint64_t above, uint64_t* id) const {
  CO_ASSIGN_OR_RETURN(State state, co_await Lock(transaction));
  for (const auto& [earlier, its_token] : state.open) {
    if (its_token != token) continue;
    *id = earlier;
    co_return absl::OkStatus();
  }
  if (!IsComplete(state)) {
    // The xids go on, or start anywhere, so that a row does not get the same xmin again.
    const uint64_t xid = state.next != 0 ? state.next : (above >> 12) % (kLedgerXidEnd / 2);
    state.known_from = state.next = InNextEpoch(std::max(above, state.next), xid);
    state.revision = revision_;
  }
  *id = state.next++;
  if (state.next % kLedgerXidEnd == 0) state.next = InNextEpoch(state.next, 0);
  if (token) state.open[*id] = *token;
  co_return transaction->Put(RowKey(), EncodeLedger(state));
}

Task<absl::StatusOr<uint64_t>> IdLedger::Draw(txn::Transaction* holder, uint64_t token,
                                              uint64_t above) const {
  std::optional<uint64_t> held;
  if (holder != nullptr) {
    CO_RETURN_IF_ERROR(
        (co_await holder->Get({KeyOfToken(token)}, txn::LockMode::kExclusive)).status());
    held = token;
  }
  uint64_t id = 0;
  const auto draw = [&](txn::Transaction* own) { return DrawIn(own, held, above, &id); };
  CO_RETURN_IF_ERROR(AsErrorOfHolder((co_await gateway_.Run(draw)).status()));
  if (id % kDrawsPerSweep == 0) CO_RETURN_IF_ERROR((co_await Sweep()).status());
  co_return id;
}

Task<absl::Status> IdLedger::Close(txn::Transaction* holder, uint64_t id) const {
  CO_RETURN_IF_ERROR(co_await holder->LockWrites());
  CO_ASSIGN_OR_RETURN(State state, co_await Lock(holder));
  if (state.open.erase(id) == 0)
    co_return absl::AbortedError("the transaction has lost the lock on its id");
  co_return holder->Put(RowKey(), EncodeLedger(state));
}

Task<absl::Status> IdLedger::SweepIn(txn::Transaction* transaction, State seen,
                                     State* swept) const {
  *swept = seen;
  txn::ReadQuery tokens{.at_conflict = txn::AtConflict::kSkip};
  for (const auto& [id, token] : seen.open) tokens.keys.push_back(KeyOfToken(token));
  CO_ASSIGN_OR_RETURN(const txn::ReadResult got, co_await transaction->Read(std::move(tokens)));
  if (std::ranges::count(got.locked, true) == 0) co_return absl::OkStatus();
  CO_ASSIGN_OR_RETURN(*swept, co_await Lock(transaction));
  const size_t open_before = swept->open.size();
  for (size_t i = 0; const auto& [id, token] : seen.open) {
    if (got.locked[i++] && swept->open.erase(id) > 0) swept->aborted.insert(id);
  }
  if (swept->open.size() == open_before) co_return absl::OkStatus();  // They have committed.
  while (swept->aborted.size() > kAbortedIdsKept) {
    swept->known_from = std::max(swept->known_from, *swept->aborted.begin() + 1);
    swept->aborted.erase(swept->aborted.begin());
  }
  co_return transaction->Put(RowKey(), EncodeLedger(*swept));
}

Task<absl::StatusOr<IdLedger::State>> IdLedger::Sweep() const {
  CO_ASSIGN_OR_RETURN(const State seen, co_await Read({.single = true}));
  if (seen.open.empty()) co_return seen;
  State swept;
  const auto sweep = [&](txn::Transaction* own) { return SweepIn(own, seen, &swept); };
  CO_RETURN_IF_ERROR(AsErrorOfHolder((co_await gateway_.Run(sweep)).status()));
  co_return swept;
}

}  // namespace sql

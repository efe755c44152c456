#include "sql/services/standby/apply/first_copy.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/when.h"
#include "runtime/world/experiments.h"
#include "sql/engine/migration/commits.h"
#include "sql/engine/migration/transaction_catalog.h"
#include "sql/engine/types/error.h"
#include "sql/services/changes/lsn.h"
#include "sql/services/changes/standby_keys.h"
#include "sql/services/standby/apply/key_writer.h"
#include "sql/services/standby/source.h"
#include "sql/services/standby/standby_rows.h"
#include "storage/key_encoding.h"
#include "txn/gateway/snapshots/range_reader.h"

namespace sql::standby {

using runtime::Task;

namespace {

constexpr size_t kCopyConnections = 4;

absl::Status CopyOvertaken() {
  return absl::UnavailableError("another run of the job has gone on with the copy");
}

class FirstCopy {
 public:
  explicit FirstCopy(const subscriptions::Following* following) : following_(*following) {}

  Task<absl::Status> Complete();

 private:
  Task<absl::Status> ReadState();
  // Connections with different numbers prefer different hosts.
  Task<absl::StatusOr<subscriptions::Publisher::Pointer>> Connect(size_t number) const;
  std::string Command() const {
    return absl::StrCat(changes::kStandbyCopyCommand, " ",
                        changes::LsnText(state_.record.copied_at));
  }
  Task<absl::Status> CopySystemRows();
  Task<absl::Status> StoreSystemRows(const std::vector<Batch>* batches, TransactionCatalog* catalog,
                                     txn::Transaction* transaction);
  Task<absl::Status> CopyPieces(size_t number);
  Task<absl::Status> CopyPiece(subscriptions::Publisher* source, storage::KeyRange piece);
  Task<absl::Status> StorePage(const storage::KeyRange* piece, const Batch* page,
                               txn::Transaction* transaction);
  Task<absl::Status> StoreEnd(TransactionCatalog* catalog, txn::Transaction* transaction);

  const subscriptions::Following& following_;
  LoopShared& database_ = following_.database->core();
  txn::Gateway& gateway_ = database_.gateway();
  JobRun& run_ = *following_.run;
  StandbyState state_;  // `state_.pieces` has only the pieces that no connection has taken.
};

Task<absl::Status> FirstCopy::Complete() {
  CO_RETURN_IF_ERROR(co_await ReadState());
  if (state_.as_of()) co_return absl::OkStatus();
  if (state_.record.pieces) {
    database_.world().experiments().Probe("standby.copy_resumed");
  } else {
    run_.progress() = {"copying the catalog"};
    CO_RETURN_IF_ERROR(co_await CopySystemRows());
    CO_RETURN_IF_ERROR(co_await ReadState());
  }
  const int64_t total = state_.record.pieces.value_or(0);
  run_.progress() = {"copying", total - std::ssize(state_.pieces), total};
  std::vector<Task<absl::Status>> copying;
  for (size_t i = 0; i < kCopyConnections && i < state_.pieces.size(); ++i)
    copying.push_back(CopyPieces(i));
  for (const absl::Status& copied : co_await runtime::WhenAll(std::move(copying)))
    CO_RETURN_IF_ERROR(copied);
  co_return co_await RunChangeExactlyOnce(&gateway_, &database_.catalogs(),
                                          std::bind_front(&FirstCopy::StoreEnd, this));
}

Task<absl::Status> FirstCopy::ReadState() {
  CO_ASSIGN_OR_RETURN(std::optional<StandbyState> state, co_await ReadStandby(&gateway_));
  if (!state) co_return NotAStandby();
  state_ = *std::move(state);
  co_return absl::OkStatus();
}

Task<absl::StatusOr<subscriptions::Publisher::Pointer>> FirstCopy::Connect(size_t number) const {
  subscriptions::PublisherAddress address = following_.address;
  address.first_host += number;
  CO_ASSIGN_OR_RETURN(Source source, co_await ConnectToSource(std::move(address)));
  CO_RETURN_IF_ERROR(CheckSameSource(source, state_.record.source));
  co_return std::move(source.connection);
}

Task<absl::Status> FirstCopy::CopySystemRows() {
  CO_ASSIGN_OR_RETURN(const subscriptions::Publisher::Pointer source, co_await Connect(0));
  CO_RETURN_IF_ERROR(co_await source->BeginCopy(Command()));
  std::vector<Batch> batches;
  for (;;) {
    CO_ASSIGN_OR_RETURN(const std::optional<std::string> data, co_await source->ReceiveCopyData());
    if (!data) break;
    CO_ASSIGN_OR_RETURN(batches.emplace_back(), ParseBatch(*data));
  }
  if (batches.empty() || batches.back().pieces().empty())
    co_return SqlError(sqlstate::kProtocolViolation, "the first cluster has named no ranges");
  co_return co_await RunChangeExactlyOnce(
      &gateway_, &database_.catalogs(),
      std::bind_front(&FirstCopy::StoreSystemRows, this, &batches));
}

// The catalog comes before the rows, so that the shard master splits and places them as they come.
Task<absl::Status> FirstCopy::StoreSystemRows(const std::vector<Batch>* batches,
                                              TransactionCatalog* catalog,
                                              txn::Transaction* transaction) {
  CO_ASSIGN_OR_RETURN(StandbyRecord record, co_await LockUnpromoted(transaction));
  if (record.pieces) co_return CopyOvertaken();
  KeyWriter writer(&database_);
  for (const Batch& batch : *batches)
    CO_RETURN_IF_ERROR(co_await writer.Write(&batch, transaction));
  for (const Batch::Range& piece : batches->back().pieces())
    CO_RETURN_IF_ERROR(transaction->Put(PieceKey(piece.end()), piece.start()));
  record.pieces = batches->back().pieces_size();
  CO_RETURN_IF_ERROR(PutStandby(record, transaction));
  CO_RETURN_IF_ERROR(co_await catalog->Refresh());
  writer.ReplaceAllOf(*catalog->current());
  catalog->AllowOnStandby();
  catalog->Change(writer.TakeDefinitions(*catalog->current()));
  co_return (co_await catalog->PrepareCommit(transaction)).status();
}

Task<absl::Status> FirstCopy::CopyPieces(size_t number) {
  CO_ASSIGN_OR_RETURN(const subscriptions::Publisher::Pointer source, co_await Connect(number));
  while (!state_.pieces.empty()) {
    storage::KeyRange piece = std::move(state_.pieces.back());
    state_.pieces.pop_back();
    CO_RETURN_IF_ERROR(co_await CopyPiece(source.get(), std::move(piece)));
    ++run_.progress().done;
  }
  co_return absl::OkStatus();
}

Task<absl::Status> FirstCopy::CopyPiece(subscriptions::Publisher* source, storage::KeyRange piece) {
  CO_RETURN_IF_ERROR(
      co_await source->BeginCopy(absl::StrCat(Command(), " '", absl::BytesToHexString(piece.start),
                                              "' '", absl::BytesToHexString(piece.end), "'")));
  for (;;) {
    CO_ASSIGN_OR_RETURN(const std::optional<std::string> data, co_await source->ReceiveCopyData());
    if (!data) co_return absl::OkStatus();
    CO_ASSIGN_OR_RETURN(const Batch page, ParseBatch(*data));
    CO_RETURN_IF_ERROR(co_await RunExactlyOnce(
        &gateway_, std::bind_front(&FirstCopy::StorePage, this, &piece, &page)));
    if (!std::exchange(state_.progress.error, "").empty())
      CO_RETURN_IF_ERROR(co_await following_.ClearPassingError());
    piece.start = page.next();
  }
}

// The piece's row is the fence: once it is gone, no late page overwrites what the stream brings.
Task<absl::Status> FirstCopy::StorePage(const storage::KeyRange* piece, const Batch* page,
                                        txn::Transaction* transaction) {
  const std::vector<storage::Key> keys = {PieceKey(piece->end)};
  CO_ASSIGN_OR_RETURN(const txn::Values next,
                      co_await transaction->Get(keys, txn::LockMode::kExclusive));
  if (next.front() != piece->start) co_return CopyOvertaken();
  KeyWriter writer(&database_);
  CO_RETURN_IF_ERROR(co_await writer.Write(page, transaction));
  co_return page->next() == piece->end ? transaction->Delete(keys.front())
                                       : transaction->Put(keys.front(), page->next());
}

Task<absl::Status> FirstCopy::StoreEnd(TransactionCatalog* catalog, txn::Transaction* transaction) {
  CO_ASSIGN_OR_RETURN(subscriptions::Progress progress,
                      co_await subscriptions::LockProgress(kStandbyId, transaction));
  CO_ASSIGN_OR_RETURN(const StandbyRecord record, co_await LockUnpromoted(transaction));
  if (progress.position != 0) co_return absl::OkStatus();
  CO_ASSIGN_OR_RETURN(const auto left,
                      co_await txn::ReadAllRows(transaction, storage::PrefixRange(PieceKey("")),
                                                txn::LockMode::kShared));
  if (!left.empty()) co_return CopyOvertaken();
  progress.position = changes::LsnAfter(record.copied_at);
  progress.error.clear();
  CO_RETURN_IF_ERROR(subscriptions::PutProgress(kStandbyId, progress, transaction));
  CO_RETURN_IF_ERROR(co_await catalog->Refresh());
  catalog->AllowOnStandby();
  catalog->Change(ChangeToPhase(*catalog->current(), StandbyPhase::kFollowing));
  co_return (co_await catalog->PrepareCommit(transaction)).status();
}

}  // namespace

Task<absl::Status> CompleteFirstCopy(const subscriptions::Following* following) {
  FirstCopy copy(following);
  co_return co_await copy.Complete();
}

}  // namespace sql::standby

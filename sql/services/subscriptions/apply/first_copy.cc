#include "sql/services/subscriptions/apply/first_copy.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "runtime/base/random.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/channel.h"
#include "runtime/world/experiments.h"
#include "sql/engine/catalog/layout/inheritance.h"
#include "sql/engine/frame/results/first_value.h"
#include "sql/engine/frame/run_statement.h"
#include "sql/engine/frame/transaction/sql_transaction.h"
#include "sql/engine/types/numbers/unsigned_value.h"
#include "sql/services/subscriptions/message_fields.h"
#include "sql/services/subscriptions/offered_tables.h"
#include "sql/services/subscriptions/subscription_rows.h"
#include "txn/gateway/first_error.h"

namespace sql::subscriptions {

using runtime::Task;

namespace {

constexpr size_t kTablesAtATime = 4;
constexpr size_t kCopyChunkBytes = 256 << 10;

// Plays the client of a COPY FROM STDIN. It sends `chunk`, and then what `rest` sends, if any.
class CopyFeed final : public SinkWithoutCopy {
 public:
  CopyFeed(std::string chunk, Publisher* rest) : chunk_(std::move(chunk)), rest_(rest) {}

  int64_t rows() const { return rows_; }

  Task<absl::Status> BeginCopyIn(CopyFormat) override { co_return absl::OkStatus(); }
  Task<absl::StatusOr<std::optional<std::string>>> CopyData() override {
    if (chunk_) co_return std::exchange(chunk_, std::nullopt);
    if (rest_ == nullptr) co_return std::nullopt;
    co_return co_await rest_->ReceiveCopyData();
  }
  Task<absl::Status> Complete(std::string tag) override {
    const bool counted = absl::SimpleAtoi(absl::StripPrefix(tag, "COPY "), &rows_);
    co_return counted ? absl::OkStatus() : absl::InternalError("a COPY has no count");
  }
  Task<absl::Status> Columns(ResultColumns) override { co_return absl::OkStatus(); }
  Task<absl::Status> Rows(std::vector<Row>) override { co_return absl::OkStatus(); }

 private:
  std::optional<std::string> chunk_;
  Publisher* const rest_;
  int64_t rows_ = 0;
};

Task<absl::StatusOr<int64_t>> CountRowsOf(Frame* frame, std::string source) {
  FirstValue count;
  CO_RETURN_IF_ERROR(co_await RunText(frame, "SELECT count(*) FROM " + source, &count));
  co_return count.value()->integer();
}

// A snapshot of the publisher, and the tables that are still to be copied at it.
struct CopySnapshot {
  PublisherAddress address;
  std::string name = {};
  Lsn position = 0;
  OfferedTables offered = {};
  std::vector<TableId> waiting = {};
};

class TableCopy {
 public:
  // `reader` is in a transaction at the snapshot.
  TableCopy(const Following* following, const CopySnapshot* snapshot, Publisher* reader, TableId id)
      : following_(*following), snapshot_(*snapshot), reader_(*reader), id_(id) {}

  Task<absl::Status> Run() {
    absl::Status status = co_await Copy();
    if (status.ok() || name_.second.empty()) co_return status;
    co_return WithContext(std::move(status),
                          absl::StrCat("the first copy of table ", name_.first, ".", name_.second));
  }

 private:
  Task<absl::Status> Copy() {
    CO_ASSIGN_OR_RETURN(const std::unique_ptr<Session> session, co_await following_.OpenSession());
    CO_RETURN_IF_ERROR(
        co_await following_.Commit(session.get(), std::bind_front(&TableCopy::Begin, this)));
    CO_RETURN_IF_ERROR(co_await reader_.BeginCopy(
        absl::StrCat("COPY (SELECT ", QuoteNames(offered_.columns), " FROM ",
                     offered_.partitioned ? "" : "ONLY ", QuoteTable(name_),
                     offered_.filter.empty() ? "" : " WHERE ", offered_.filter, ") TO STDOUT")));
    if (!in_parts_)
      co_return co_await following_.Commit(session.get(), std::bind_front(&TableCopy::Whole, this));
    std::vector<Task<absl::Status>> tasks;
    tasks.push_back(ReadChunks());
    for (size_t writer = 0; writer < kCopyWritersMax; ++writer)
      tasks.push_back(WriteChunks(writer));
    CO_RETURN_IF_ERROR(co_await txn::AllOrFirstError(std::move(tasks)));
    co_return co_await following_.Commit(session.get(), std::bind_front(&TableCopy::End, this));
  }

  Task<absl::Status> Begin(Frame* frame) {
    const Table* const table = frame->catalog().FindTable(id_);
    if (table == nullptr) co_return absl::UnavailableError("a table was dropped before its copy");
    name_ = {table->schema, table->name};
    own_rows_ = WithoutChildren(*table) + QuoteTable(name_);
    const auto offered = snapshot_.offered.find(name_);
    if (offered == snapshot_.offered.end()) {
      co_return SqlError({.sqlstate = sqlstate::kUndefinedTable,
                          .message = "the table is no longer published",
                          .hint = "Use ALTER SUBSCRIPTION ... REFRESH PUBLICATION."});
    }
    offered_ = offered->second;
    offered_.columns = ColumnsToWrite(*table, offered_.columns, offered_.generated);
    CO_RETURN_IF_ERROR(FindTarget(frame->catalog(), name_, offered_.columns).status());
    const bool has_triggers = HasReplicaTriggers(frame->catalog(), *table);

    txn::Transaction* const transaction = &frame->transaction()->underlying();
    CO_ASSIGN_OR_RETURN(state_, co_await LockSubscribedTable(
                                    subscription(), id_, txn::LockMode::kExclusive, transaction));
    // The outcome of the commit that ended an earlier copy may have been unknown.
    if (state_.state == SubscribedTable::State::kCopied)
      co_return absl::UnavailableError("an earlier copy has ended");
    CO_ASSIGN_OR_RETURN(const int64_t copied,
                        co_await TakeCopiedRows(subscription(), id_, transaction));
    if (copied > 0) CO_RETURN_IF_ERROR(co_await UndoCopy(frame, copied));
    CO_ASSIGN_OR_RETURN(
        const int64_t rows,
        co_await CountRowsOf(frame, absl::StrCat("(SELECT FROM ", own_rows_, " LIMIT 1) t")));
    in_parts_ = rows == 0 && !has_triggers;
    state_.state = SubscribedTable::State::kCopying;
    ++state_.copies;
    co_return PutTable(subscription(), state_, transaction);
  }

  // Deletes the rows of an interrupted copy, but never those of another writer.
  Task<absl::Status> UndoCopy(Frame* frame, int64_t copied) {
    CO_ASSIGN_OR_RETURN(const int64_t rows, co_await CountRowsOf(frame, own_rows_));
    if (rows == 0) co_return absl::OkStatus();
    if (rows != copied) {
      co_return SqlError(
          {.sqlstate = sqlstate::kNotInPrerequisiteState,
           .message = absl::StrCat("an interrupted copy has written ", copied,
                                   " rows, but the table has ", rows),
           .hint = "Save the rows of other writers, and empty the table. The copy then goes on."});
    }
    following_.world().experiments().Probe("sql.subscription_copy_undone");
    const absl::Status emptied = co_await RunText(frame, "TRUNCATE " + own_rows_, nullptr);
    // TRUNCATE refuses a table that others refer to.
    if (!HasState(emptied, sqlstate::kFeatureNotSupported)) co_return emptied;
    co_return co_await RunText(frame, "DELETE FROM " + own_rows_, nullptr);
  }

  Task<absl::Status> CheckLatest(txn::LockMode mode, txn::Transaction* transaction) const {
    CO_ASSIGN_OR_RETURN(const SubscribedTable stored,
                        co_await LockSubscribedTable(subscription(), id_, mode, transaction));
    if (stored.copies == state_.copies) co_return absl::OkStatus();
    co_return absl::UnavailableError("a later copy has begun");
  }

  Task<absl::Status> Load(Frame* frame, CopyFeed* feed) const {
    CO_ASSIGN_OR_RETURN(const Table* const table, FindTarget(frame->catalog(), name_, {}));
    if (table->id != id_) co_return absl::UnavailableError("a table was replaced during its copy");
    frame->transaction()->Use(id_);
    const std::string columns =
        offered_.columns.empty() ? "" : absl::StrCat("(", QuoteNames(offered_.columns), ")");
    co_return co_await RunText(
        frame, absl::StrCat("COPY ", QuoteTable(name_), columns, " FROM STDIN"), feed);
  }

  Task<absl::Status> Whole(Frame* frame) {
    if (std::exchange(has_read_, true))
      co_return absl::UnavailableError("the transaction of a copy was aborted");
    CopyFeed feed("", &reader_);
    CO_RETURN_IF_ERROR(co_await Load(frame, &feed));
    following_.run->progress().done += feed.rows();
    co_return co_await End(frame);
  }

  Task<absl::Status> End(Frame* frame) const {
    txn::Transaction* const transaction = &frame->transaction()->underlying();
    CO_RETURN_IF_ERROR(co_await CheckLatest(txn::LockMode::kExclusive, transaction));
    CO_RETURN_IF_ERROR((co_await TakeCopiedRows(subscription(), id_, transaction)).status());
    co_return PutTable(subscription(),
                       {id_, SubscribedTable::State::kCopied, snapshot_.position, state_.copies},
                       transaction);
  }

  // The publisher sends each row as one message, so a chunk has whole rows.
  Task<absl::Status> ReadChunks() {
    // A chunk is small enough that its commit seldom has to be staged.
    const size_t chunk_bytes = std::min(
        kCopyChunkBytes, following_.database->core().gateway().options().write_bytes_max / 2);
    std::string chunk;
    for (bool more = true; more;) {
      CO_ASSIGN_OR_RETURN(const std::optional<std::string> row, co_await reader_.ReceiveCopyData());
      more = row.has_value();
      if (more) chunk += *row;
      if (chunk.size() >= (more ? chunk_bytes : 1))
        CO_RETURN_IF_ERROR(co_await chunks_.Send(std::exchange(chunk, {})));
    }
    chunks_.Close();
    co_return absl::OkStatus();
  }

  struct Writer {
    size_t number;
    std::string chunk = {};
    int64_t committed_rows = 0;
    int64_t chunk_rows = 0;
  };

  Task<absl::Status> WriteChunks(size_t number) {
    std::unique_ptr<Session> session;
    Writer writer{number};
    while (true) {
      absl::StatusOr<std::string> chunk = co_await chunks_.Receive();
      if (absl::IsOutOfRange(chunk.status())) co_return absl::OkStatus();
      CO_ASSIGN_OR_RETURN(writer.chunk, std::move(chunk));
      if (session == nullptr) {
        CO_ASSIGN_OR_RETURN(session, co_await following_.OpenSession());
      }
      CO_RETURN_IF_ERROR(co_await following_.Commit(
          session.get(), std::bind_front(&TableCopy::WriteChunk, this, &writer)));
      writer.committed_rows += writer.chunk_rows;
      following_.run->progress().done += writer.chunk_rows;
    }
  }

  Task<absl::Status> WriteChunk(Writer* writer, Frame* frame) const {
    CopyFeed feed(writer->chunk, nullptr);
    CO_RETURN_IF_ERROR(co_await Load(frame, &feed));
    writer->chunk_rows = feed.rows();
    txn::Transaction* const transaction = &frame->transaction()->underlying();
    CO_RETURN_IF_ERROR(co_await CheckLatest(txn::LockMode::kShared, transaction));
    co_return PutCopiedRows(subscription(), id_, writer->number,
                            writer->committed_rows + feed.rows(), transaction);
  }

  ObjectId subscription() const { return following_.subscription.id; }

  const Following& following_;
  const CopySnapshot& snapshot_;
  Publisher& reader_;
  const TableId id_;
  // Begin() sets the next four members.
  TableName name_;
  std::string own_rows_;  // Its name in a statement that leaves out its children.
  OfferedTable offered_;
  SubscribedTable state_;
  bool in_parts_ = false;

  bool has_read_ = false;
  runtime::Channel<std::string> chunks_{1};
};

// A snapshot lasts as long as its copies. The startup packet cannot turn this timeout off, because
// an older server would refuse the connection.
Task<absl::Status> AllowLongTransactions(Publisher* publisher) {
  constexpr int kHasTransactionTimeout = 17;
  if (publisher->version() < kHasTransactionTimeout) co_return absl::OkStatus();
  co_return (co_await publisher->Query("SET transaction_timeout = 0")).status();
}

Task<absl::StatusOr<Publisher::Pointer>> ReadAtSnapshot(const CopySnapshot* snapshot) {
  CO_ASSIGN_OR_RETURN(Publisher::Pointer reader, co_await Publisher::Connect(snapshot->address));
  CO_RETURN_IF_ERROR(co_await AllowLongTransactions(reader.get()));
  CO_RETURN_IF_ERROR((co_await AskForOwnMoneyFormat(reader.get())).status());
  const std::string begin =
      "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; SET TRANSACTION SNAPSHOT " +
      QuoteConstant(snapshot->name);
  CO_RETURN_IF_ERROR((co_await reader->Query(begin)).status());
  co_return reader;
}

Task<absl::Status> CopyWaitingTables(const Following* following, CopySnapshot* snapshot) {
  CO_ASSIGN_OR_RETURN(const Publisher::Pointer reader, co_await ReadAtSnapshot(snapshot));
  while (!snapshot->waiting.empty()) {
    TableCopy copy(following, snapshot, reader.get(), snapshot->waiting.back());
    snapshot->waiting.pop_back();
    CO_RETURN_IF_ERROR(co_await copy.Run());
  }
  co_return absl::OkStatus();
}

// Stores where the slot starts, so that the follower notices if it moves during the copy. Once a
// table is copied, it needs all changes from the stored position on.
Task<absl::Status> TryStoreSlotStart(const Following* following, Lsn start,
                                     txn::Transaction* transaction) {
  const ObjectId id = following->subscription.id;
  CO_ASSIGN_OR_RETURN(const SubscribedTables tables, co_await LockTables(id, transaction));
  CO_ASSIGN_OR_RETURN(Progress progress, co_await LockProgress(id, transaction));
  const auto is_copied = [](const auto& entry) {
    return entry.second.state == SubscribedTable::State::kCopied;
  };
  if (progress.position != 0 && std::ranges::any_of(tables, is_copied)) co_return absl::OkStatus();
  CO_RETURN_IF_ERROR(co_await following->run->Fence(transaction));
  progress.position = std::max(progress.position, start);
  co_return PutProgress(id, progress, transaction);
}

// Fills in `snapshot`, which lasts until `holder` gets another command.
Task<absl::Status> ExportSnapshot(const Following* following, Publisher* holder,
                                  CopySnapshot* snapshot) {
  // A slot that is made after the snapshot would lack the changes between the two.
  const std::string& slot = following->subscription.slot;
  CO_ASSIGN_OR_RETURN(const std::vector<Publisher::TextRow> slots,
                      co_await holder->Query(
                          "SELECT confirmed_flush_lsn FROM pg_catalog.pg_replication_slots WHERE "
                          "confirmed_flush_lsn IS NOT NULL AND slot_name = " +
                              QuoteConstant(slot),
                          1));
  if (slots.empty()) {
    co_return SqlError(sqlstate::kUndefinedObject,
                       absl::StrCat("the publisher has no replication slot \"", slot, "\""));
  }
  CO_ASSIGN_OR_RETURN(const Lsn start, ParseLsn(slots[0][0].value_or("")));
  const txn::Gateway::Body store = std::bind_front(TryStoreSlotStart, following, start);
  CO_RETURN_IF_ERROR((co_await following->database->core().gateway().Run(store)).status());
  CO_ASSIGN_OR_RETURN(snapshot->offered,
                      co_await AskForTables(holder, following->subscription.publications));
  const std::string create = absl::StrCat("CREATE_REPLICATION_SLOT isochron_copy_",
                                          absl::Hex(following->world().random().Next()),
                                          " TEMPORARY LOGICAL pgoutput EXPORT_SNAPSHOT");
  CO_ASSIGN_OR_RETURN(const std::vector<Publisher::TextRow> made,
                      co_await holder->Query(create, 4));
  if (made.empty()) co_return UnexpectedMessage();
  CO_ASSIGN_OR_RETURN(snapshot->position, ParseLsn(made[0][1].value_or("")));
  snapshot->name = made[0][2].value_or("");
  co_return absl::OkStatus();
}

}  // namespace

Task<absl::Status> CopyTables(const Following* following, std::vector<TableId> tables) {
  following->run->progress() = {.phase = "copying"};
  CO_ASSIGN_OR_RETURN(const Publisher::Pointer holder,
                      co_await Publisher::Connect(following->address));
  CopySnapshot snapshot{.address = following->address, .waiting = std::move(tables)};
  snapshot.address.first_host = holder->host();
  snapshot.address.replication = false;
  CO_RETURN_IF_ERROR(co_await AllowLongTransactions(holder.get()));
  CO_RETURN_IF_ERROR(co_await ExportSnapshot(following, holder.get(), &snapshot));
  CO_RETURN_IF_ERROR(co_await following->ClearPassingError());
  std::vector<Task<absl::Status>> readers;
  while (readers.size() < std::min(kTablesAtATime, snapshot.waiting.size()))
    readers.push_back(CopyWaitingTables(following, &snapshot));
  co_return co_await txn::AllOrFirstError(std::move(readers));
}

}  // namespace sql::subscriptions

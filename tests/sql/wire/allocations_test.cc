// Counts the allocations of prepared statements, from a client's bytes to the server's reply.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "runtime/base/check.h"
#include "runtime/base/recycled.h"
#include "sql/assembly/assembly.h"
#include "sql/engine/session/database.h"
#include "sql/engine/wire/server.h"
#include "tests/runtime/memory_stream.h"
#include "tests/sql/exec/work_meter.h"
#include "tests/sql/wire/message_text.h"
#include "tests/txn/transaction_cluster.h"

namespace sql::wire {
namespace {

// While it lives, this thread recycles no memory, so each coroutine frame is an allocation too.
class WithoutRecycling {
 public:
  WithoutRecycling() : lists_(std::exchange(runtime::internal::free_lists, {})) {}
  ~WithoutRecycling() { runtime::internal::free_lists = lists_; }
  WithoutRecycling(const WithoutRecycling&) = delete;
  WithoutRecycling& operator=(const WithoutRecycling&) = delete;

 private:
  const decltype(runtime::internal::free_lists) lists_;
};

class Allocations : public testing::Test {
 protected:
  static constexpr int kWithoutReplicas = 4;
  static constexpr int kGroupOfTables = 2;
  // The least count of these runs has no background work in it, and no growth of a list.
  static constexpr int kRuns = 12;

  // The sessions run on a node without replicas, or else on the one that leads the tables' rows.
  explicit Allocations(bool on_leader = false)
      : gateway_(on_leader ? cluster_.AwaitLeader(kGroupOfTables) : kWithoutReplicas) {
    reply_.reserve(64 << 10);
    CHECK(cluster_.Await(gateway_, Open()));
    Ask("Startup user=isochron");
  }
  ~Allocations() override { CHECK(cluster_.Await(gateway_, Close())); }

  void SetUp() override {
    if (!runtime::kRecyclesMemory) GTEST_SKIP() << "a sanitizer's build recycles no memory";
  }

  // Sends messages in the notation of message_text.h, and returns the reply.
  std::string Ask(const std::string& messages) {
    CHECK(cluster_.Await(gateway_, Exchange(ClientBytes(messages))));
    return DescribeServerBytes(reply_);
  }
  // `before` is sent ahead of each run, and does not count.
  uint64_t AllocationsOf(const std::string& messages, const std::string& before = "") {
    uint64_t least = UINT64_MAX;
    for (int i = 0; i < kRuns; ++i) {
      if (!before.empty()) {
        Ask(before);
        cluster_.RunFor(std::chrono::milliseconds(5));  // Its messages to other nodes end.
      }
      least = std::min(least, cluster_.Await(gateway_, Exchange(ClientBytes(messages))).value());
    }
    return least;
  }
  // The blocks that the server takes from recycled memory. These are coroutine frames and rows.
  uint64_t RecycledBlocksOf(const std::string& messages, const std::string& before = "") {
    const uint64_t allocations = AllocationsOf(messages, before);
    const WithoutRecycling counted;
    const uint64_t all = AllocationsOf(messages, before);
    return all - allocations - client_frames_;
  }
  // What the layers below SQL allocate when a transaction reads its own write.
  uint64_t AllocationsOfTransaction(txn::LockMode lock = txn::LockMode::kShared) {
    return cluster_.Await(gateway_, ReadOneKey(lock)).value();
  }
  std::string reply() const { return DescribeServerBytes(reply_); }

 private:
  runtime::Task<bool> Open() {
    txn::TransactionNode* const node = cluster_.program(gateway_);
    database_ =
        std::make_unique<Database>(&cluster_.world(gateway_), &node->truetime(), node->gateway(),
                                   /*cluster=*/nullptr, AssembleServices(), DatabaseOptions());
    server_ = std::make_unique<ClientServer>(&cluster_.world(gateway_), database_.get(),
                                             ClientServerOptions{.secret = std::string(32, 's')});
    server_->Serve(&listener_);
    client_ = listener_.Connect();
    co_return true;
  }
  runtime::Task<bool> Close() {
    client_.reset();
    co_await server_->Close(runtime::Duration::zero());
    server_.reset();
    co_await database_->Close();
    database_.reset();
    co_return true;
  }

  // Returns the allocations up to ReadyForQuery. The client makes none: its reads are that short.
  runtime::Task<uint64_t> Exchange(std::string request) {
    const std::string ready("Z\0\0\0\5", 5);
    const uint64_t before = AllocationsOfThread();
    CHECK((co_await client_->Write(std::move(request))).ok());
    client_frames_ = 1;
    for (reply_.clear(); reply_.size() <= ready.size() ||
                         !absl::EndsWith({reply_.data(), reply_.size() - 1}, ready);) {
      const absl::StatusOr<std::string> part = co_await client_->Read(std::string().capacity());
      CHECK(part.ok() && !part->empty()) << DescribeServerBytes(reply_);
      reply_ += *part;
      ++client_frames_;
    }
    co_return AllocationsOfThread() - before;
  }

  runtime::Task<uint64_t> ReadOneKey(txn::LockMode lock) {
    const std::unique_ptr<txn::Transaction> transaction = cluster_.gateway(gateway_)->Begin();
    CHECK((co_await transaction->Get({"key"}, txn::LockMode::kExclusive)).ok());
    CHECK(transaction->Put("key", "value").ok());
    uint64_t least = UINT64_MAX;
    for (int i = 0; i < kRuns; ++i) {
      txn::ReadQuery query{.keys = {"key"}, .lock = lock};
      const uint64_t before = AllocationsOfThread();
      CHECK((co_await transaction->Read(std::move(query))).ok());
      least = std::min(least, AllocationsOfThread() - before);
    }
    co_return least;
  }

  txn::TransactionCluster cluster_{/*seed=*/1,
                                   {.universe = {.buggify = false}, .checks_cache = false}};
  const int gateway_;
  std::unique_ptr<Database> database_;
  runtime::MemoryListener listener_;
  std::unique_ptr<ClientServer> server_;
  std::unique_ptr<runtime::MemoryStream> client_;
  std::string reply_;
  uint64_t client_frames_ = 0;  // In the last Exchange().
};

class AllocationsOnLeader : public Allocations {
 protected:
  AllocationsOnLeader() : Allocations(/*on_leader=*/true) {}
};

TEST_F(Allocations, OfAConstant) {
  Ask(R"(Parse one "select 1" | Sync)");
  const std::string run = R"(Bind "" one | Describe portal "" | Execute "" | Sync)";
  const uint64_t count = AllocationsOf(run);
  EXPECT_THAT(reply(), testing::HasSubstr("SELECT 1"));
  EXPECT_LE(count, 2u);
  EXPECT_LE(RecycledBlocksOf(run), 21u);
}

TEST_F(Allocations, OfAReadByKeyInABlock) {
  Ask("Query create table t (id int primary key, n int); insert into t values (7, 0)");
  Ask(R"(Parse read "select n from t where id = $1" | Sync)");
  // The block has written the row, so the read sends no message.
  Ask("Query begin; update t set n = 4242 where id = 7");
  const uint64_t count =
      AllocationsOf(R"(Bind "" read text 7 | Describe portal "" | Execute "" | Sync)");
  EXPECT_THAT(reply(), testing::HasSubstr("4242"));
  EXPECT_LE(count, 5 + AllocationsOfTransaction());
}

// This counts all layers: the block locks a row that it has not seen, and reads it from the cache.
TEST_F(AllocationsOnLeader, OfAReadByKeyFromTheClientToTheRow) {
  Ask("Query create table t (id int primary key, n int); insert into t values (7, 4242), (9, 0)");
  Ask(R"(Parse read "select n from t where id = $1" | Sync)");
  const std::string read = R"(Bind "" read text 7 | Describe portal "" | Execute "" | Sync)";
  const std::string begin = "Query rollback; begin; select n from t where id = 9";
  EXPECT_LE(AllocationsOf(read, begin), 6u);
  EXPECT_THAT(reply(), testing::HasSubstr("4242"));
  EXPECT_LE(RecycledBlocksOf(read, begin), 24u);
}

// The columns that it does not touch cost nothing.
TEST_F(Allocations, OfAnUpdateByKeyInABlock) {
  Ask("Query create table t (id int primary key, n int, a text, b text, c text, d numeric[]);"
      " insert into t select 7, 0, v, v, v, '{1.5}' from repeat('x', 40) v");
  Ask(R"(Parse add "update t set n = n + 1 where id = $1" | Sync)");
  Ask("Query begin; update t set n = 1 where id = 7");
  const uint64_t count = AllocationsOf(R"(Bind "" add text 7 | Execute "" | Sync)");
  EXPECT_THAT(reply(), testing::HasSubstr("UPDATE 1"));
  EXPECT_LE(count, 8 + AllocationsOfTransaction(txn::LockMode::kExclusive));
}

TEST_F(Allocations, OfAnInsertWithAnIndexAndAForeignKey) {
  Ask("Query create table p (id int primary key);"
      " create table c (id int primary key, p int references p, n int); create index on c (n)");
  Ask(R"sql(Parse add "insert into c values ($1, 1, 5)" | Sync)sql");
  Ask("Query begin; insert into p values (1); insert into c values (7, 1, 5)");
  const uint64_t count = AllocationsOf(R"(Bind "" add text 7 | Execute "" | Sync)",
                                       "Query delete from c where id = 7");
  EXPECT_THAT(reply(), testing::HasSubstr("INSERT 0 1"));
  EXPECT_LE(count, 18 + AllocationsOfTransaction(txn::LockMode::kExclusive));
}

// A query without columns has the same cost below SQL. The rows and their strings add none.
TEST_F(Allocations, OfARangeOfAHundredRows) {
  Ask("Query create table t (id int primary key, n int, c char(60));"
      " insert into t select g, g, repeat('x', 59) from generate_series(1, 100) g");
  Ask(R"(Parse none "select from t where id between $1 and $2" | Sync)");
  Ask(R"(Parse all "select c from t where id between $1 and $2" | Sync)");
  Ask("Query begin");
  const uint64_t below = AllocationsOf(R"(Bind "" none text 1 text 100 | Execute "" | Sync)");
  const uint64_t count = AllocationsOf(R"(Bind "" all text 1 text 100 | Execute "" | Sync)");
  EXPECT_THAT(reply(), testing::HasSubstr("SELECT 100"));
  EXPECT_LE(count, below + 2);
}

}  // namespace
}  // namespace sql::wire

// Tests the bounds of the audit trail, and its background work.
#include "sql/services/audit/audit_trail.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/time.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/tasks/task.h"
#include "sql/assembly/assembly.h"
#include "sql/services/audit/audit_rows.h"
#include "storage/file_names.h"
#include "storage/store/guards/whole_file.h"
#include "tests/sql/session/sql_cluster.h"
#include "tests/txn/transaction_cluster.h"
#include "txn/gateway/snapshots/range_reader.h"

namespace sql {
namespace {

using runtime::Task;
using runtime::Timestamp;

class AuditTrailTest : public testing::Test {
 protected:
  static constexpr int kNode = 4;

  AuditTrailTest() { EXPECT_EQ(cluster_.Await(kNode, Open()), true); }
  ~AuditTrailTest() override { EXPECT_EQ(cluster_.Await(kNode, Close()), true); }

  Task<bool> Open() {
    trail_ =
        std::make_unique<AuditTrail>(&cluster_.world(kNode), &cluster_.program(kNode)->truetime(),
                                     cluster_.gateway(kNode), AuditOptions{.folder = "audit"});
    trail_->Start();
    co_return true;
  }
  Task<bool> Close() {
    co_await trail_->Close();
    trail_.reset();
    co_return true;
  }
  Task<bool> FailLogins(int64_t count) {
    for (int64_t i = 0; i < count; ++i)
      trail_->NoteLogin({.event = {}, .user = "eve"}, absl::UnauthenticatedError("wrong"));
    co_return true;
  }

  Task<bool> Refuse(std::string user, int64_t count) {
    for (int64_t i = 0; i < count; ++i)
      trail_->Note({.event = "refused", .detail = user, .user = user});
    co_return true;
  }

  static Task<absl::Status> Put(AuditRecord record, bool filed, txn::Transaction* transaction) {
    co_return PutTimedAuditRecord(record, filed, transaction);
  }
  // Stores a record of node 1, and writes it to this node's files if it is `filed`.
  Task<bool> Store(std::string detail, runtime::Duration age, bool filed, bool spread = false) {
    const AuditRecord record{.event = "schema",
                             .detail = std::move(detail),
                             .node = 1,
                             .time = cluster_.program(kNode)->truetime().Now().earliest - age,
                             .number = ++stored_,
                             .is_spread = spread};
    const AuditFiles files{&cluster_.world(kNode).files(), "audit", nullptr};
    if (filed && !files.Append({record}, record.time).ok()) co_return false;
    co_return (co_await cluster_.gateway(kNode)->Run(std::bind_front(Put, record, filed))).ok();
  }

  std::vector<std::string> Details() {
    std::vector<std::string> details;
    const auto keep = [&details](AuditRecord record) {
      details.push_back(std::move(record.detail));
      return absl::OkStatus();
    };
    EXPECT_EQ(cluster_.Await(kNode, ReadAuditRecords(cluster_.gateway(kNode), Timestamp::Min(),
                                                     Timestamp::Max(), keep)),
              absl::OkStatus());
    return details;
  }
  std::string Lines() {
    leveldb::Env* const files = &cluster_.world(kNode).files();
    const std::vector<std::string> names = storage::ListNames(files, "audit").value();
    std::string lines;
    for (const std::string& name : names)
      lines += storage::ReadWholeFile(files, "audit/" + name).value().value_or("");
    return lines;
  }

  txn::TransactionCluster cluster_{1};
  std::unique_ptr<AuditTrail> trail_;
  uint64_t stored_ = 0;
};

TEST_F(AuditTrailTest, FailedLoginsBeyondTheLimitAreCounted) {
  ASSERT_EQ(cluster_.Await(kNode, FailLogins(AuditTrail::kFailedLoginsBurst + 70)), true);
  cluster_.RunFor(std::chrono::seconds(2));
  const std::vector<std::string> details = Details();
  EXPECT_THAT(details, testing::SizeIs(AuditTrail::kFailedLoginsBurst + 1));
  EXPECT_THAT(details, testing::Contains("70 more logins failed"));
}

TEST_F(AuditTrailTest, AFloodOfRefusalsHidesNeitherAnotherRoleNorAFailedLogin) {
  ASSERT_EQ(cluster_.Await(kNode, Refuse("eve", AuditTrail::kFailedLoginsBurst + 71)), true);
  ASSERT_EQ(cluster_.Await(kNode, Refuse("bob", 1)), true);
  ASSERT_EQ(cluster_.Await(kNode, FailLogins(1)), true);
  cluster_.RunFor(std::chrono::seconds(2));
  const std::vector<std::string> details = Details();
  EXPECT_THAT(details, testing::SizeIs(AuditTrail::kFailedLoginsBurst + 4));
  EXPECT_THAT(details, testing::IsSupersetOf({"70 more statements were refused", "bob", "wrong"}));
}

TEST_F(AuditTrailTest, NoLineFollowsAFailedSyncInItsFile) {
  simulated::SimulatedDisk& disk = cluster_.world(kNode).disk();
  const AuditFiles files{&cluster_.world(kNode).files(), "other", nullptr};
  const Timestamp day(0);
  const auto append = [&](const char* detail, bool fails) {
    disk.faults().fail_next_sync = fails;
    EXPECT_NE(files.Append({{.event = "schema", .detail = detail}}, day).ok(), fails) << detail;
  };
  append("first", false);
  for (int i = 0; i < 3; ++i) append("lost", true);
  append("later", false);
  const auto names = [&files] {
    std::vector<std::string> all = storage::ListNames(files.files, files.folder).value();
    std::erase(all, "MANIFEST-sync");  // SyncDirectory() makes this file.
    return all;
  };
  EXPECT_THAT(names(), testing::UnorderedElementsAre("1970-01-01.jsonl", "1970-01-01_1.jsonl"));
  EXPECT_THAT(
      storage::ReadWholeFile(files.files, "other/1970-01-01_1.jsonl").value().value_or(""),
      testing::AllOf(testing::HasSubstr("later"), testing::Not(testing::HasSubstr("lost"))));
  ASSERT_TRUE(files.RemoveBefore(day).ok());
  EXPECT_THAT(names(), testing::SizeIs(2));
  ASSERT_TRUE(files.RemoveBefore(day + std::chrono::days(1)).ok());
  EXPECT_THAT(names(), testing::IsEmpty());
}

TEST_F(AuditTrailTest, ASweepDeletesOldRecordsAndFilesThoseOfALostNode) {
  using std::chrono::days;
  ASSERT_EQ(cluster_.Await(kNode, Store("expired", days(92), /*filed=*/true)), true);
  ASSERT_EQ(cluster_.Await(kNode, Store("kept", days(89), /*filed=*/true)), true);
  ASSERT_EQ(cluster_.Await(kNode, Store("left", days(1), /*filed=*/false)), true);
  ASSERT_EQ(cluster_.Await(kNode, Store("recent", days(0), /*filed=*/false)), true);
  cluster_.RunFor(std::chrono::seconds(65));
  EXPECT_THAT(Details(), testing::UnorderedElementsAre("kept", "left", "recent"));
  using testing::HasSubstr;
  EXPECT_THAT(Lines(), testing::AllOf(HasSubstr("kept"), HasSubstr("left"),
                                      testing::Not(HasSubstr("expired")),
                                      testing::Not(HasSubstr("recent"))));
}

TEST_F(AuditTrailTest, ASweepDoesTheSameForSpreadRecords) {
  using std::chrono::days;
  ASSERT_EQ(cluster_.Await(kNode, Store("expired", days(92), /*filed=*/true, true)), true);
  ASSERT_EQ(cluster_.Await(kNode, Store("kept", days(89), /*filed=*/true, true)), true);
  ASSERT_EQ(cluster_.Await(kNode, Store("left", days(1), /*filed=*/false, true)), true);
  ASSERT_EQ(cluster_.Await(kNode, Store("recent", days(0), /*filed=*/false, true)), true);
  cluster_.RunFor(std::chrono::seconds(65));
  EXPECT_THAT(Details(), testing::UnorderedElementsAre("kept", "left", "recent"));
  EXPECT_THAT(Lines(), testing::HasSubstr("left"));
  EXPECT_THAT(Lines(), testing::Not(testing::HasSubstr("recent")));
}

// A session that the trail records.
class AuditedSessionTest : public AuditTrailTest {
 protected:
  AuditedSessionTest() { EXPECT_EQ(cluster_.Await(kNode, Connect()), true); }
  ~AuditedSessionTest() override { EXPECT_EQ(cluster_.Await(kNode, Disconnect()), true); }

  Task<bool> Connect() {
    database_ = std::make_unique<Database>(
        &cluster_.world(kNode), &cluster_.program(kNode)->truetime(), cluster_.gateway(kNode),
        /*cluster=*/nullptr, AssembleServices({.audit = trail_.get()}), DatabaseOptions());
    session_ = std::make_unique<Session>(database_.get(), SessionOptions());
    co_return session_->opened().ok();
  }
  Task<bool> Disconnect() {
    session_.reset();
    co_await database_->Close();
    database_.reset();
    co_return true;
  }
  std::vector<std::string> Run(const std::string& text) {
    Client client(session_.get());
    EXPECT_TRUE(cluster_.Await(kNode, client.Run(text)).has_value());
    EXPECT_EQ(client.status(), absl::OkStatus()) << text;
    return client.TakeRows();
  }
  // The shards in which these ranges have had a row.
  std::set<storage::GroupId> ShardsWritten(std::vector<txn::KeyRange> ranges) {
    txn::Gateway* const gateway = cluster_.gateway(kNode);
    const std::unique_ptr<txn::ReadOnly> reads = gateway->BeginReadOnly({});
    txn::VersionReader reader(reads.get(), {.ranges = std::move(ranges), .after = since_});
    const std::vector<storage::KeyVersion> versions = cluster_.Await(kNode, reader.All())->value();
    std::set<storage::GroupId> shards;
    for (const storage::KeyVersion& version : versions)
      shards.insert(gateway->map().Find(version.key)->group);
    return shards;
  }
  // Waits until all rows are filed. ShardsWritten() then sees only later ones.
  void ForgetWrites() {
    cluster_.RunFor(std::chrono::seconds(2));
    since_ = cluster_.program(kNode)->truetime().Now().earliest;
  }
  // The file must have the lines of the view, in its order.
  void ExpectFileLikeView() {
    cluster_.RunFor(std::chrono::seconds(2));
    EXPECT_EQ(Lines(), absl::StrJoin(Run("SELECT line FROM isochron.audit_trail"), "\n") + "\n");
  }

  std::unique_ptr<Database> database_;
  std::unique_ptr<Session> session_;
  Timestamp since_;
};

TEST_F(AuditedSessionTest, ReadsAndWritesAreRecordedInAllShards) {
  Run("CREATE TABLE t (id int PRIMARY KEY) WITH (audit = 'all')");
  for (const char* const start : {"INSERT INTO t VALUES (", "SELECT FROM t WHERE id IN ("}) {
    ForgetWrites();
    for (int i = 0; i < 80; ++i) Run(absl::StrCat(start, i, ")"));
    EXPECT_THAT(ShardsWritten(SpreadNewAuditRows(kNode)),
                testing::SizeIs(txn::TransactionCluster::kGroups));
    EXPECT_THAT(ShardsWritten({NewAuditRows(kNode)}), testing::IsEmpty());
  }
  EXPECT_THAT(Run("SELECT event, count(*) FROM isochron.audit_trail GROUP BY 1 ORDER BY 1"),
              testing::ElementsAre("read|80", "schema|1", "write|80"));
  ExpectFileLikeView();
  const std::vector<txn::KeyRange> filed = FiledAuditRows(Timestamp::Min(), Timestamp::Max());
  EXPECT_THAT(ShardsWritten({filed.front()}), testing::IsEmpty());
  EXPECT_THAT(ShardsWritten({filed.at(1 + kNode)}), testing::SizeIs(1));
}

TEST_F(AuditedSessionTest, AFinalizeWithinARequestLosesAndRepeatsNoRecord) {
  cluster_.world(kNode).level().Set(runtime::Level::k3);
  Run("CREATE TABLE t (id int) WITH (audit = 'writes')");
  ForgetWrites();
  Run("INSERT INTO t VALUES (0)");
  // Its five inserts have one record.
  Client looping(session_.get());
  cluster_.Begin(kNode, txn::KeepResult(looping.Run("DO $$ BEGIN FOR i IN 1..5 LOOP INSERT INTO t "
                                                    "VALUES (i); PERFORM pg_sleep(1); END LOOP; "
                                                    "END $$"),
                                        std::make_shared<std::optional<bool>>()));
  cluster_.RunFor(std::chrono::seconds(2));
  cluster_.world(kNode).level().Set(runtime::Level::k4);
  ASSERT_TRUE(cluster_.RunUntil([&looping] { return !looping.running(); }));
  ASSERT_EQ(looping.status(), absl::OkStatus());
  EXPECT_THAT(ShardsWritten(SpreadNewAuditRows(kNode)), testing::IsEmpty());
  Run("INSERT INTO t VALUES (6)");
  EXPECT_THAT(ShardsWritten(SpreadNewAuditRows(kNode)), testing::SizeIs(1));
  EXPECT_THAT(Run("SELECT statement FROM isochron.audit_trail WHERE event = 'write'"),
              testing::ElementsAre("INSERT INTO t VALUES (0)", "INSERT INTO t VALUES (i)",
                                   "INSERT INTO t VALUES (6)"));
  ExpectFileLikeView();
}

}  // namespace
}  // namespace sql

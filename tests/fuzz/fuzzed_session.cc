#include "tests/fuzz/fuzzed_session.h"

#include <chrono>
#include <cstdint>
#include <memory>
#include <utility>

#include "runtime/base/check.h"
#include "runtime/tasks/pacer.h"
#include "runtime/tasks/task.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/format.h"
#include "sql/engine/types/internal_error.h"
#include "tests/sql/session/sql_cluster.h"

namespace sql {
namespace {

constexpr char kSchema[] = R"(
  CREATE TABLE t (id serial PRIMARY KEY, n int CHECK (n > 0), s text UNIQUE, j jsonb, a int[],
                  at timestamptz DEFAULT '2020-01-01',
                  twice int GENERATED ALWAYS AS (n * 2) STORED);
  CREATE TABLE p (id int PRIMARY KEY, t int REFERENCES t ON DELETE CASCADE, n numeric)
    PARTITION BY RANGE (id);
  CREATE TABLE p1 PARTITION OF p FOR VALUES FROM (0) TO (10);
  CREATE TABLE p2 PARTITION OF p DEFAULT;
  CREATE VIEW v AS SELECT id, n, s FROM t WHERE n < 100;
  CREATE FUNCTION f(x int) RETURNS int LANGUAGE sql AS 'SELECT x + count(*)::int FROM t';
  INSERT INTO t (n, s, j, a) VALUES (1, 'a', '{"a": [1]}', '{1,2}'), (NULL, NULL, NULL, NULL);
  INSERT INTO p VALUES (1, 1, 1.5), (11, 2, NULL);
  SET statement_timeout = '200ms')";
// Prepared statements, sequences and the like outlast a rollback, so each cluster is soon replaced.
constexpr int kInputsOfCluster = 200;

// No simulated time passes while a statement computes, so this cancels an endless one.
class WorkLimit final : private runtime::Pacer {
 public:
  explicit WorkLimit(Session* session) : session_(*session) {}

 private:
  bool Interrupted() override {
    if (++checks_ % 200'000 == 0) session_.Cancel();
    return Pacer::Interrupted();
  }

  Session& session_;
  uint64_t checks_ = 0;
};

class FuzzedCluster {
 public:
  explicit FuzzedCluster(bool replication) {
    CHECK(sql_.cluster().Await(1, Open(replication)).value_or(false));
    CHECK(Run(kSchema).ok()) << client_->status();
  }
  ~FuzzedCluster() { CHECK(sql_.cluster().Await(1, Close()).value_or(false)); }
  FuzzedCluster(const FuzzedCluster&) = delete;
  FuzzedCluster& operator=(const FuzzedCluster&) = delete;

  absl::Status Run(const std::string& text) {
    WorkLimit limit(session_.get());
    done_ = false;
    sql_.cluster().Begin(1, RunText(text));
    for (int waited = 0; !done_; ++waited) {
      CHECK(waited < 20'000) << "the statement outlasts its timeout";
      sql_.cluster().RunFor(std::chrono::milliseconds(1));
    }
    const absl::Status& status = client_->status();
    CHECK(InternalErrorCount() == 0) << status;
    CHECK(status.ok() || ReportOf(status).sqlstate != sqlstate::kInternalError) << status;
    return status;
  }
  bool TakesMore() { return ++inputs_ < kInputsOfCluster; }

 private:
  runtime::Task<bool> Open(bool replication) {
    session_ =
        std::make_unique<Session>(sql_.database(1), SessionOptions{.replication = replication});
    client_ = std::make_unique<Client>(session_.get());
    co_return session_->opened().ok();
  }
  runtime::Task<bool> Close() {
    session_.reset();
    co_return true;
  }
  runtime::Task<void> RunText(std::string text) {
    (void)co_await client_->Run(std::move(text));
    done_ = true;
  }

  SqlCluster sql_;
  std::unique_ptr<Session> session_;
  std::unique_ptr<Client> client_;
  bool done_ = false;
  int inputs_ = 0;
};

// `use` returns whether it has left the cluster as it was.
template <typename Use>
void WithCluster(const std::string& text, bool replication, Use use) {
  if (!FromBinary(kTextType, text).ok()) return;  // The wire protocol refuses all but UTF-8.
  static FuzzedCluster* cluster = nullptr;
  if (cluster == nullptr) cluster = new FuzzedCluster(replication);
  if (!use(cluster) || !cluster->TakesMore()) delete std::exchange(cluster, nullptr);
}

}  // namespace

void FuzzInBlock(const std::string& text) {
  WithCluster(text, /*replication=*/false, [&](FuzzedCluster* cluster) {
    CHECK(cluster->Run("BEGIN; SAVEPOINT before_the_input").ok());
    cluster->Run(text).IgnoreError();
    // The savepoint is gone if the text has ended the block.
    return cluster->Run("ROLLBACK TO before_the_input; ROLLBACK").ok();
  });
}

void FuzzReplication(const std::string& text) {
  WithCluster(text, /*replication=*/true, [&](FuzzedCluster* cluster) {
    cluster->Run(text).IgnoreError();
    return cluster->Run("ROLLBACK").ok();
  });
}

}  // namespace sql

// Fuzzes what a subscription reads from its publisher: the login, the answers to queries, the
// stream, and the messages of pgoutput. The publisher is a mock in memory.
//
// The first byte of an input names the answer that the rest replaces, as in kUsualAnswers. A "|"
// separates its messages. Each has a type and a body, or "!" and bytes that get no frame. After the
// first byte 'p', they are messages of pgoutput. NONCE stands for the client's nonce of SCRAM.
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "runtime/base/check.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/byte_stream.h"
#include "runtime/world/dialer.h"
#include "sql/assembly/assembly.h"
#include "sql/engine/exec/scan/scan_program.h"
#include "sql/engine/frame/results/first_value.h"
#include "sql/engine/session/database.h"
#include "sql/engine/session/session.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/internal_error.h"
#include "sql/services/subscriptions/message_fields.h"
#include "tests/fuzz/fuzz_target.h"
#include "tests/txn/transaction_cluster.h"

namespace sql::subscriptions {
namespace {

using runtime::Task;
using std::string_view_literals::operator""sv;

struct UsualAnswer {
  char name;
  std::string_view request;  // The first answer whose request is a part of the message counts.
  std::string_view messages;
};
constexpr UsualAnswer kUsualAnswers[] = {
    {'l', "client_encoding", "R\0\0\0\0|Sserver_version\00015.1\0|ZI"sv},
    {'t', "pg_publication_tables",
     "D\0\11\0\0\0\6public\0\0\0\1t\0\0\0\1p\0\0\0\0011\0\0\0\1r"
     "\377\377\377\377\0\0\0\2id\0\0\0\1f\0\0\0\1f|ZI"sv},
    {'i', "IDENTIFY_SYSTEM", "D\0\4\0\0\0\0011\0\0\0\0011\0\0\0\0030/1\0\0\0\1d|ZI"sv},
    {'s', "pg_replication_slots", "ZI"},
    {'w', "START_REPLICATION", "W"},
    {'q', "SELECT", "ZI"}};

// This transaction inserts one row.
constexpr std::string_view kOneInsert =
    "pB\0\0\0\0\0\0\0\2|R\0\0\0\1public\0t\0d\0\1\1id\0\0\0\0\27\377\377\377\377|"
    "I\0\0\0\1N\0\1t\0\0\0\0017|C\0\0\0\0\0\0\0\0\2\0\0\0\0\0\0\0\3\0\0\0\0\0\0\0\1"sv;

// The mock's connections share this.
struct Script {
  std::string input;
  int ended = 0;  // The connections that the subscriber has closed.
};

class MockPublisher final : public runtime::ByteStream {
 public:
  explicit MockPublisher(Script* script) : script_(*script) {}
  ~MockPublisher() override { ++script_.ended; }

  Task<absl::StatusOr<std::string>> Read(size_t bytes_max) override {
    if (unread_.empty() && waiting_.empty()) {
      // The subscriber commits what it has got before the connection ends.
      CO_RETURN_IF_ERROR(co_await runtime::SleepFor(std::chrono::milliseconds(20)));
      co_return std::string();
    }
    if (unread_.empty()) {
      const std::string message = absl::StrReplaceAll(waiting_.front(), {{"NONCE", nonce_}});
      waiting_.pop_front();
      const std::string body = message.substr(1);
      unread_ = message[0] == '!' ? body : message[0] + NumberField(body.size() + 4, 4) + body;
    }
    std::string bytes = unread_.substr(0, bytes_max);
    unread_.erase(0, bytes.size());
    co_return bytes;
  }

  Task<absl::Status> Write(std::string bytes) override {
    if (const size_t at = bytes.find("n=,r="); at != std::string::npos)
      nonce_ = bytes.substr(at + 5);
    for (const UsualAnswer& usual : kUsualAnswers) {
      if (!absl::StrContains(bytes, std::string(usual.request))) continue;
      const std::string& input = script_.input;
      Queue("", input[0] == usual.name ? input.substr(1) : std::string(usual.messages));
      // The head of XLogData has two positions and a time.
      if (usual.name == 'w' && input[0] == 'p')
        Queue("dw" + std::string(24, '\0'), input.substr(1));
      break;
    }
    co_return absl::OkStatus();
  }

  Task<absl::Status> StartTls() override { co_return absl::UnavailableError("no TLS"); }
  bool tls() const override { return false; }
  bool can_start_tls() const override { return false; }
  const std::string& peer() const override { return peer_; }
  bool local() const override { return true; }

 private:
  void Queue(const std::string& head, const std::string& messages) {
    for (const absl::string_view message : absl::StrSplit(messages, '|', absl::SkipEmpty()))
      waiting_.push_back(absl::StrCat(head, message));
  }

  Script& script_;
  const std::string peer_ = "mock";
  std::deque<std::string> waiting_;
  std::string unread_;
  std::string nonce_;
};

Task<absl::StatusOr<std::unique_ptr<runtime::ByteStream>>> DialMock(Script* script,
                                                                    runtime::DialRequest) {
  co_return std::make_unique<MockPublisher>(script);
}

txn::TransactionClusterOptions WithScanPrograms() {
  txn::TransactionClusterOptions options;
  options.shards.programs = &ScanProgram::Read;
  return options;
}

class Subscriber {
 public:
  Subscriber() {
    CHECK(cluster_.Await(1, Open()).value_or(false));
    CHECK(Run(R"(CREATE TABLE t (id int PRIMARY KEY, s varchar(5) UNIQUE, j jsonb, a int[],
                                 n int GENERATED ALWAYS AS IDENTITY))")
              .ok());
    // This check fails if the mock publisher stops the job before the input reaches the stream.
    Follow(std::string(kOneInsert));
    CHECK(Run("SELECT 1 / count(*) FROM t WHERE id = 7").ok());
  }
  ~Subscriber() { CHECK(cluster_.Await(1, Close()).value_or(false)); }
  Subscriber(const Subscriber&) = delete;
  Subscriber& operator=(const Subscriber&) = delete;

  // Subscribes, lets the job make one try, and drops the subscription.
  void Follow(std::string input) {
    CHECK(Run("DELETE FROM t").ok());
    script_ = {std::move(input)};
    if (!Run("CREATE SUBSCRIPTION s CONNECTION 'host=mock password=pencil sslmode=disable' "
             "PUBLICATION p WITH (create_slot = false, copy_data = false)")
             .ok()) {
      return;
    }
    CHECK(cluster_.RunUntil([this] { return script_.ended >= 2; })) << "the job hangs";
    cluster_.RunFor(std::chrono::milliseconds(30));
    CHECK(Run("SELECT 1 / count(*) FROM isochron.subscriptions "
              "WHERE coalesce(error, '') NOT LIKE '%: internal error%'")
              .ok());
    CHECK(Run("ALTER SUBSCRIPTION s DISABLE; ALTER SUBSCRIPTION s SET (slot_name = NONE);"
              "DROP SUBSCRIPTION s")
              .ok());
  }
  // Old versions and ended jobs pile up, so each cluster is soon replaced.
  bool TakesMore() { return ++inputs_ < 100; }

 private:
  absl::Status Run(const std::string& text) {
    const absl::Status status = cluster_.Await(1, RunText(text)).value_or(absl::InternalError(""));
    CHECK(InternalErrorCount() == 0) << status;
    // The publisher's own errors keep their SQLSTATE.
    CHECK(!HasState(status, sqlstate::kInternalError) ||
          absl::StrContains(status.message(), "the publisher says"))
        << text << ": " << status;
    return status;
  }
  Task<absl::Status> RunText(std::string text) {
    FirstValue unread;
    co_return co_await session_->Run(std::move(text), &unread);
  }
  Task<bool> Open() {
    database_ = std::make_unique<Database>(
        &cluster_.world(1), &cluster_.program(1)->truetime(), cluster_.gateway(1), nullptr,
        AssembleServices(), DatabaseOptions{.dial = std::bind_front(DialMock, &script_)});
    session_ = std::make_unique<Session>(database_.get(), SessionOptions{});
    co_return session_->opened().ok();
  }
  Task<bool> Close() {
    session_.reset();
    co_await database_->Close();
    co_return true;
  }

  Script script_;
  txn::TransactionCluster cluster_{1, WithScanPrograms()};
  std::unique_ptr<Database> database_;
  std::unique_ptr<Session> session_;
  int inputs_ = 0;
};

}  // namespace
}  // namespace sql::subscriptions

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using sql::subscriptions::Subscriber;
  if (size == 0) return 0;
  static Subscriber* subscriber = nullptr;
  if (subscriber == nullptr) subscriber = new Subscriber();
  subscriber->Follow(std::string(data, data + size));
  if (!subscriber->TakesMore()) delete std::exchange(subscriber, nullptr);
  return 0;
}

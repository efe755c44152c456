// isochron changes: prints the change stream as JSON lines, and goes on at another node if its own
// fails.
#include <poll.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdio>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "cli/client/sql_client.h"
#include "cli/client/sql_target.h"
#include "cli/common/command.h"
#include "cli/common/printable.h"
#include "cli/connection_flags.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/frame/settings/exact_time.h"
#include "sql/engine/types/error.h"
#include "sql/services/changes/lsn.h"
#include "sql/services/changes/stream_messages.h"

namespace cli {
namespace {

using sql::changes::Lsn;

// Prints each line once, however often the connection breaks.
class ChangePrinter {
 public:
  ChangePrinter(Lsn from, Lsn until) : position_(from), until_(until) {}

  // Returns the position at which a new connection must start.
  Lsn Resume() {
    received_ = 0;
    return position_;
  }
  size_t messages() const { return messages_; }
  const absl::Status& status() const { return status_; }

  // Returns whether more messages are wanted.
  bool Hear(const std::string& bytes, const CopySender& reply) {
    ++messages_;
    const absl::StatusOr<sql::changes::ServerMessage> message =
        sql::changes::ReadServerMessage(bytes);
    status_ = message.status();
    if (!status_.ok()) return false;
    if (message->data) {
      Print(message->lsn, *message->data);
      if (position_ < until_) return true;
    } else {
      position_ = std::max(position_, std::min(message->lsn, until_));
    }
    // Only what has been written may be confirmed.
    if (std::fflush(stdout) != 0 || std::ferror(stdout) != 0) {
      status_ = absl::DataLossError("cannot write to standard output");
      return false;
    }
    reply(sql::changes::StatusUpdate(position_)).IgnoreError();  // The next read fails too.
    return position_ < until_;
  }

 private:
  void Print(Lsn lsn, const std::string& line) {
    if (received_ == 0 && EndOfTransaction(line) > until_) {
      position_ = until_;
      return;
    }
    if (++received_ > printed_) absl::PrintF("%s\n", line);
    printed_ = std::max(printed_, received_);
    // A message that is not transactional may be the last line of its timestamp.
    const bool ends = line.starts_with(R"({"action":"commit")") ||
                      (line.starts_with(R"({"action":"message")") && EndOfTransaction(line) == lsn);
    if (!ends) return;
    position_ = lsn;
    received_ = printed_ = 0;
  }

  // Returns 0 if the line names no transaction.
  static Lsn EndOfTransaction(const std::string& line) {
    const auto begin = nlohmann::json::parse(line, nullptr, /*allow_exceptions=*/false);
    const auto at = sql::ParseExactTime(begin.is_object() ? begin.value("transaction", "") : "");
    return at.ok() ? sql::changes::LsnAfter(*at) : 0;
  }

  Lsn position_;  // All transactions up to here are printed.
  const Lsn until_;
  // These two count the lines of the next transaction.
  size_t printed_ = 0;
  size_t received_ = 0;
  size_t messages_ = 0;
  absl::Status status_;
};

class ChangesCommand final : public Command {
 public:
  CLI::App* Describe(CLI::App* app) override {
    CLI::App* changes =
        app->add_subcommand("changes", "Print committed changes as JSON lines, in commit order");
    changes->footer("The role needs the attribute REPLICATION.");
    changes->add_option("--publication", publications_, "Print only this publication; repeatable")
        ->allow_extra_args(false);
    CLI::Option* const slot = changes->add_option(
        "--slot", slot_, "Continue at this slot's position and move it; creates a missing slot");
    changes->add_option("--from", from_, "Start behind this time or LSN; the default is now")
        ->excludes(slot);
    changes->add_option("--until", until_, "End at this time or LSN, or at `now`");
    connection_.Describe(changes);
    return changes;
  }

  int Run() override {
    absl::Status status = ConnectFirst();
    if (status.ok()) status = Prepare();
    if (!status.ok()) return Refuse(status);
    status = Follow();
    if (status.ok() || SqlClient::interrupted()) return kExitOk;
    absl::FPrintF(stderr, "isochron: %s\n", Printable(std::string(status.message())));
    return kExitFailed;
  }

 private:
  absl::Status ConnectFirst() {
    ASSIGN_OR_RETURN(targets_, connection_.Targets());
    for (SqlTarget& target : targets_) target.replication = true;
    ASSIGN_OR_RETURN(client_, SqlClient::ConnectToAny(targets_));
    for (size_t i = 0; i < targets_.size(); ++i) {
      targets_[i].password = client_->target().password;
      if (targets_[i].address == client_->target().address) next_ = i + 1;
    }
    return absl::OkStatus();
  }

  absl::Status ConnectToNext() {
    client_.reset();
    ASSIGN_OR_RETURN(client_, SqlClient::Connect(targets_[next_++ % targets_.size()]));
    return absl::OkStatus();
  }

  absl::StatusOr<Lsn> PositionOf(const std::string& text) {
    if (text == "now") {
      ASSIGN_OR_RETURN(const ResultTable now, client_->Ask("SELECT pg_current_wal_lsn()"));
      return sql::changes::ParseLsn(now.rows.at(0).at(0).value_or(""));
    }
    if (absl::StatusOr<Lsn> lsn = sql::changes::ParseLsn(text); lsn.ok()) return lsn;
    const absl::StatusOr<runtime::Timestamp> time = sql::ParseExactTime(text);
    if (time.ok() && time->nanoseconds() >= 0) return sql::changes::LsnAfter(*time);
    return absl::InvalidArgumentError(
        absl::StrCat("\"", text, "\" is neither a time like 2027-01-02 03:04:05+00 nor an LSN"));
  }

  absl::Status Prepare() {
    ASSIGN_OR_RETURN(const Lsn from, slot_.empty() ? PositionOf(from_) : Lsn{0});
    ASSIGN_OR_RETURN(const Lsn until, until_.empty() ? UINT64_MAX : PositionOf(until_));
    printer_.emplace(from, until);
    if (slot_.empty()) return absl::OkStatus();
    ASSIGN_OR_RETURN(const ResultTable found,
                     client_->Ask("SELECT plugin FROM pg_replication_slots WHERE slot_name = " +
                                  QuotedText(slot_)));
    if (found.rows.empty()) {
      return client_->Ask("CREATE_REPLICATION_SLOT " + QuotedName(slot_) + " LOGICAL json")
          .status();
    }
    if (found.rows[0].at(0) == "json") return absl::OkStatus();
    return absl::InvalidArgumentError("the slot " + slot_ + " has another plugin than json");
  }

  absl::Status Stream() {
    std::string command =
        absl::StrCat("START_REPLICATION ", slot_.empty() ? "" : "SLOT " + QuotedName(slot_),
                     " LOGICAL ", sql::changes::LsnText(printer_->Resume()));
    const auto quote = [](std::string* out, const std::string& name) { *out += QuotedName(name); };
    if (!publications_.empty()) {
      absl::StrAppend(&command, " (publication_names ",
                      QuotedName(absl::StrJoin(publications_, ",", quote)), ")");
    }
    SqlHearer hearer;
    hearer.copy_both = std::bind_front(&ChangePrinter::Hear, &*printer_);
    const absl::Status streamed = client_->Run(command, hearer);
    return printer_->status().ok() ? streamed : printer_->status();
  }

  // Whether another node, or a later try, may succeed.
  static bool MayPass(const absl::Status& error) {
    const std::string state = sql::ReportOf(error).sqlstate;
    return state.starts_with("08") || state.starts_with("40") || state.starts_with("57P") ||
           state == sql::sqlstate::kInsufficientResources || state == sql::sqlstate::kObjectInUse;
  }

  absl::Status Follow() {
    constexpr int kTriesMax = 60;
    constexpr int kPauseMilliseconds = 1000;
    absl::Status status = Stream();
    for (int tries = 0; !status.ok() && MayPass(status) && tries < kTriesMax;) {
      if (SqlClient::interrupted()) break;
      if (tries == 0) {
        const bool lost = sql::HasState(status, "08006");
        absl::FPrintF(stderr, "isochron: %s; trying again\n",
                      Printable(lost ? "the connection was lost" : std::string(status.message())));
      }
      poll(nullptr, 0, kPauseMilliseconds);
      const size_t heard = printer_->messages();
      status = ConnectToNext();
      if (status.ok()) status = Stream();
      tries = printer_->messages() > heard ? 0 : tries + 1;
    }
    return status;
  }

  ConnectionFlags connection_{{.words = ConnectionRules::Words::kSeveral}};
  std::vector<std::string> publications_;
  std::string slot_;
  std::string from_ = "now";
  std::string until_;
  std::vector<SqlTarget> targets_;
  size_t next_ = 0;
  std::unique_ptr<SqlClient> client_;
  std::optional<ChangePrinter> printer_;
};

}  // namespace

std::unique_ptr<Command> MakeChangesCommand() { return std::make_unique<ChangesCommand>(); }

}  // namespace cli

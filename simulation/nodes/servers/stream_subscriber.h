// StreamSubscriber: a model of a subscriber, which applies the JSON stream of one table and checks
// the rules CS-WINDOW, CS-ORDER, CS-POSITION and CS-EVENT.
//
// The table has the columns id, balance, place and token. `place` is unique, the balances add up to
// 0 after each transaction, and a transaction writes its own number into `token`. A passing
// row has the negated number, and a message has the number as its content. No row is ever inserted
// with the note "updated".
#ifndef SIMULATION_NODES_SERVERS_STREAM_SUBSCRIBER_H_
#define SIMULATION_NODES_SERVERS_STREAM_SUBSCRIBER_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "sql/services/changes/stream_messages.h"

namespace simulation {

class StreamSubscriber {
 public:
  using Lsn = sql::changes::Lsn;
  struct Account {
    int64_t balance = 0;
    int64_t place = 0;
    int64_t token = 0;

    friend bool operator==(const Account&, const Account&) = default;
  };
  using Accounts = std::map<int64_t, Account>;

  // Starts with a copy of the table at `position`.
  StreamSubscriber(Accounts copy, Lsn position) : accounts_(std::move(copy)), position_(position) {}

  // A new connection starts at any earlier transaction.
  void Reconnect() { pending_.clear(); }
  // Returns DATA_LOSS if the message breaks a rule.
  absl::Status Hear(const sql::changes::ServerMessage& message);

  const Accounts& accounts() const { return accounts_; }
  Lsn position() const { return position_; }
  size_t transactions() const { return applied_.size(); }
  // Whether the transaction that ends at `end` has written this token.
  bool HasApplied(int64_t token, Lsn end) const { return tokens_.contains({token, end}); }
  // Whether that transaction has had both a passing row and a message with this token.
  bool HasEvents(int64_t token, Lsn end) const {
    return HasApplied(-token, end) && messages_.contains({token, end});
  }

 private:
  using Lines = std::vector<std::pair<Lsn, std::string>>;

  absl::Status Commit(Lsn end, Lines lines);
  absl::Status Apply(const std::string& line);

  Accounts accounts_;
  Lsn position_;
  Lines pending_;
  std::map<Lsn, Lines> applied_;
  std::set<std::pair<int64_t, Lsn>> tokens_;
  std::set<std::pair<int64_t, Lsn>> messages_;
};

}  // namespace simulation

#endif  // SIMULATION_NODES_SERVERS_STREAM_SUBSCRIBER_H_

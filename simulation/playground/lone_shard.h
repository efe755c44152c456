// LoneShard: a shard with one row and one replica, whose log never fails. Timestamps are small
// numbers.
//
// txn::ShardState computes what each command does, txn::ShownAt() what it must wait for, and
// txn::PreparedTable the safe time. This class joins them as txn::ShardMachine does.
#ifndef SIMULATION_PLAYGROUND_LONE_SHARD_H_
#define SIMULATION_PLAYGROUND_LONE_SHARD_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "txn/kernel/prepared_table.h"
#include "txn/shard/commands.h"
#include "txn/shard/shard_state.h"

namespace simulation::playground {

class LoneShard {
 public:
  struct Entry {
    txn::ShardCommand command;
    int64_t timestamp;
    int64_t shown_at;  // The commit timestamp that must have passed before it is applied.
    std::string label;
  };
  struct Version {
    int64_t timestamp;
    int value;
  };

  LoneShard(txn::GroupId group, int value);

  static txn::Write Writing(int value) { return {"row", std::to_string(value)}; }

  // The entry's timestamp is also above all earlier entries and reads.
  const Entry& Append(txn::ShardCommand command, int64_t at_least, std::string label);
  // Returns the first entry that is not applied, or null.
  const Entry* next() const { return applied_ < log_.size() ? &log_[applied_] : nullptr; }
  txn::CommandResult ApplyNext();

  // Promises that all later entries get a timestamp above `at`.
  void Pin(int64_t at);
  // Whether an entry that is not applied, or a prepared transaction, may still write at `at`.
  bool LogHoldsBack(int64_t at) const { return next() != nullptr && next()->timestamp <= at; }
  bool PreparedHoldsBack(int64_t at) const { return prepared_.SafeTime().nanoseconds() < at; }
  Version Read(int64_t at) const;
  int newest() const { return versions_.rbegin()->second; }

  // Returns the transaction that has locked the row, or null.
  const txn::PreparedTransaction* prepared() const;
  std::optional<txn::Outcome> OutcomeOf(const txn::TransactionId& id) const;
  const std::vector<Entry>& log() const { return log_; }
  size_t applied() const { return applied_; }

 private:
  txn::ShardState state_;
  txn::PreparedTable prepared_;
  std::vector<Entry> log_;
  size_t applied_ = 0;
  int64_t last_timestamp_ = 0;
  std::map<int64_t, int> versions_;
};

}  // namespace simulation::playground

#endif  // SIMULATION_PLAYGROUND_LONE_SHARD_H_

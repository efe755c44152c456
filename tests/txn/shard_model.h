// ShardModel: a naive reference model of ShardState for random walks. It keeps all outcomes in one
// map, and has no disk and no batches.
#ifndef TESTS_TXN_SHARD_MODEL_H_
#define TESTS_TXN_SHARD_MODEL_H_

#include <map>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "txn/shard/commands.h"

namespace txn {

class ShardModel {
 public:
  explicit ShardModel(ShardDescriptor descriptor) : descriptor_(std::move(descriptor)) {}

  CommandResult Apply(const ShardCommand& command, Timestamp t) {
    return std::visit([&](const auto& one) { return Do(one, t); }, command);
  }

  std::map<TransactionId, Outcome> outcomes;
  std::map<TransactionId, std::vector<GroupId>> waiting;
  std::map<TransactionId, PreparedTransaction> prepared;
  std::map<Key, std::map<Timestamp, std::optional<std::string>>> rows;
  Timestamp forgotten_before = Timestamp::Min();

  bool TooOld(const TransactionId& id) const { return id.begun < forgotten_before; }
  // Whether a prepared transaction writes the key.
  bool IsPrepared(const Key& key) const;

 private:
  CommandResult Do(const Commit& commit, Timestamp t);
  CommandResult Do(const Prepare& prepare, Timestamp t);
  CommandResult Do(const Decide& decide, Timestamp t);
  CommandResult Do(const Abort& abort, Timestamp t);
  CommandResult Do(const Resolve& resolve, Timestamp t);
  CommandResult Do(const OutcomeBatch& batch, Timestamp t);
  CommandResult Do(const Forget& forget, Timestamp t);
  CommandResult Do(const Trim& trim, Timestamp t);
  CommandResult Do(const Split& split, Timestamp t);
  // Merges need two shards and are not modelled. See shard_merge_test.cc.
  CommandResult Do(const Offer&, Timestamp) { return Refuse(); }
  CommandResult Do(const Merge&, Timestamp) { return Refuse(); }
  CommandResult Do(const Divide&, Timestamp) { return Refuse(); }
  CommandResult Do(const DeleteRange&, Timestamp) { return Refuse(); }
  CommandResult Do(const Close&, Timestamp) { return {}; }
  // Nor is staging. See staging_test.cc.
  CommandResult Do(const Stage&, Timestamp) { return Refuse(); }
  CommandResult Do(const Unstage&, Timestamp) { return {}; }

  std::optional<CommandResult> Known(const TransactionId& id) const;
  bool Outside(const std::vector<Write>& writes) const;
  CommandResult Refuse() const;
  void WriteAll(const std::vector<Write>& writes, Timestamp s);

  ShardDescriptor descriptor_;
};

}  // namespace txn

#endif  // TESTS_TXN_SHARD_MODEL_H_

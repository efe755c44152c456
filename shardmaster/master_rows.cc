#include "shardmaster/master_rows.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "runtime/base/status_macros.h"
#include "storage/key_encoding.h"
#include "storage/key_space.h"
#include "txn/gateway/snapshots/range_reader.h"

namespace shardmaster {

using runtime::Task;
using Operation = MasterRows::Operation;
using Wishes = MasterRows::Wishes;

namespace {

constexpr uint64_t kOperationsMax = 1000;
constexpr size_t kOriginsInARead = 1000;

txn::Key WishesKey() { return storage::SystemPrefix(storage::SystemRows::kShardWishes); }
txn::Key OperationKey(uint64_t number) {
  return storage::SystemKey(storage::SystemRows::kOperations, number);
}
storage::KeyRange OperationRange() {
  return storage::PrefixRange(storage::SystemPrefix(storage::SystemRows::kOperations));
}

template <typename Message>
absl::StatusOr<Message> Parse(const std::string& value) {
  Message message;
  if (message.ParseFromString(value)) return message;
  return absl::DataLossError("a row of the shard master cannot be read");
}

absl::StatusOr<Wishes> ParseWishes(const txn::Values& values) {
  return values.at(0) ? Parse<Wishes>(*values[0]) : Wishes();
}

// `value` is the row that has reserved the shard's number.
absl::StatusOr<MasterRows::Made> ParseOrigin(storage::GroupId group,
                                             const std::optional<std::string>& value) {
  ASSIGN_OR_RETURN(const auto row, Parse<isochron::server::Shard>(value.value_or("")));
  MasterRows::Made made{.group = group, .start = row.start(), .origin = row.origin()};
  // The row of a split names no members.
  if (!value || !row.configuration().members().empty()) {
    made.origin.set_cause(MasterRows::kFounding);
    made.origin.set_reason(value ? "a new table began with shards of its own"
                                 : "the cluster began with it");
  }
  return made;
}

Task<absl::Status> Change(txn::Transaction* transaction,
                          const std::function<absl::Status(Wishes*)>* change) {
  CO_ASSIGN_OR_RETURN(const txn::Values values,
                      co_await transaction->Get({WishesKey()}, txn::LockMode::kExclusive));
  CO_ASSIGN_OR_RETURN(Wishes wishes, ParseWishes(values));
  CO_RETURN_IF_ERROR((*change)(&wishes));
  co_return transaction->Put(WishesKey(), wishes.SerializeAsString());
}

Task<absl::Status> Append(txn::Transaction* transaction, std::vector<Operation> operations) {
  CO_ASSIGN_OR_RETURN(
      const txn::ScanPage last,
      co_await transaction->Scan({.range = OperationRange(), .backward = true, .rows_max = 1},
                                 txn::LockMode::kExclusive));
  uint64_t number = 1;
  if (!last.rows.empty()) {
    CO_ASSIGN_OR_RETURN(const Operation newest, Parse<Operation>(last.rows[0].value));
    number = newest.number() + 1;
  }
  for (Operation& operation : operations) {
    operation.set_number(number);
    if (number > kOperationsMax) {
      CO_RETURN_IF_ERROR(transaction->Delete(OperationKey(number - kOperationsMax)));
    }
    CO_RETURN_IF_ERROR(transaction->Put(OperationKey(number++), operation.SerializeAsString()));
  }
  co_return transaction->Put(storage::SystemPrefix(storage::SystemRows::kLast), "");
}

}  // namespace

Task<absl::StatusOr<Wishes>> MasterRows::ReadWishes() {
  const std::unique_ptr<txn::ReadOnly> reads = gateway_.BeginReadOnly({.single = true});
  CO_ASSIGN_OR_RETURN(const txn::Values values, co_await reads->Get({WishesKey()}));
  co_return ParseWishes(values);
}

Task<absl::Status> MasterRows::ChangeWishes(std::function<absl::Status(Wishes*)> change) {
  const txn::Gateway::Body body = [&change](txn::Transaction* transaction) {
    return Change(transaction, &change);
  };
  co_return (co_await gateway_.Run(body)).status();
}

Task<absl::StatusOr<std::vector<Operation>>> MasterRows::ReadOperations() {
  const std::unique_ptr<txn::ReadOnly> reads = gateway_.BeginReadOnly(txn::ReadBound::Strong());
  std::vector<Operation> operations;
  txn::RangeReader rows(reads.get(), {.range = OperationRange()});
  while (!rows.done()) {
    CO_ASSIGN_OR_RETURN(const std::vector<txn::ScannedRow> page, co_await rows.Next());
    for (const txn::ScannedRow& row : page) {
      CO_ASSIGN_OR_RETURN(Operation operation, Parse<Operation>(row.value));
      operations.push_back(std::move(operation));
    }
  }
  co_return operations;
}

Task<absl::StatusOr<std::vector<MasterRows::Made>>> MasterRows::ReadOrigins(
    std::vector<storage::GroupId> groups) {
  const std::unique_ptr<txn::ReadOnly> reads = gateway_.BeginReadOnly(txn::ReadBound::Strong());
  std::vector<Made> all;
  while (all.size() < groups.size()) {
    std::vector<txn::Key> keys;
    for (size_t i = all.size(); i < std::min(groups.size(), all.size() + kOriginsInARead); ++i)
      keys.push_back(storage::SystemKey(storage::SystemRows::kShards, groups[i].value()));
    CO_ASSIGN_OR_RETURN(const txn::Values values, co_await reads->Get(std::move(keys)));
    for (const auto& value : values) {
      CO_ASSIGN_OR_RETURN(Made made, ParseOrigin(groups[all.size()], value));
      all.push_back(std::move(made));
    }
  }
  co_return all;
}

Task<absl::Status> MasterRows::Record(Operation operation) {
  unrecorded_.push_back(std::move(operation));
  CO_ASSIGN_OR_RETURN(const paxos::Permits::Permit turn, co_await recording_.Take());
  if (unrecorded_.empty()) co_return absl::OkStatus();
  const std::vector<Operation> batch = std::exchange(unrecorded_, {});
  const txn::Gateway::Body body = [&batch](txn::Transaction* transaction) {
    return Append(transaction, batch);
  };
  co_return (co_await gateway_.Run(body)).status();
}

}  // namespace shardmaster

#include "bench/paxos/etcd_transfers.h"

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "bench/paxos/etcd.pb.h"
#include "runtime/base/check.h"

namespace bench {
namespace {

using Keys = std::array<std::string, 2>;

std::string EncodeReads(const Keys& keys) {
  etcdserverpb::TxnRequest txn;
  for (const std::string& key : keys) txn.add_success()->mutable_request_range()->set_key(key);
  return txn.SerializeAsString();
}

// Encodes a request that moves 1 between the rows, provided that neither changed since `read`.
std::string EncodeWrites(const Keys& keys, const etcdserverpb::TxnResponse& read) {
  etcdserverpb::TxnRequest txn;
  for (int i = 0; i < 2; ++i) {
    const etcdserverpb::RangeResponse& found = read.responses(i).response_range();
    int64_t balance = 0;
    if (found.kvs_size() == 1) CHECK(absl::SimpleAtoi(found.kvs(0).value(), &balance));
    etcdserverpb::Compare& compare = *txn.add_compare();
    compare.set_target(etcdserverpb::Compare::MOD);
    compare.set_key(keys[static_cast<size_t>(i)]);
    // In etcd, a missing key has mod_revision 0.
    compare.set_mod_revision(found.kvs_size() == 1 ? found.kvs(0).mod_revision() : 0);
    etcdserverpb::PutRequest& put = *txn.add_success()->mutable_request_put();
    put.set_key(keys[static_cast<size_t>(i)]);
    put.set_value(absl::StrCat(i == 0 ? balance - 1 : balance + 1));
  }
  return txn.SerializeAsString();
}

}  // namespace

EtcdTransfers::EtcdTransfers(int clients, uint64_t rows)
    : rows_(rows), transfers_(static_cast<size_t>(clients)) {}

std::string EtcdTransfers::Next(int client, absl::string_view answer) {
  Transfer& transfer = transfers_[static_cast<size_t>(client)];
  etcdserverpb::TxnResponse response;
  CHECK(response.ParseFromArray(answer.data(), static_cast<int>(answer.size())));
  const bool begins = answer.empty();
  if (!begins && !transfer.writes) {
    transfer.writes = true;
    return EncodeWrites(transfer.keys, response);
  }
  if (!begins && response.succeeded()) ++committed_;
  if (begins || response.succeeded()) Draw(&transfer);
  transfer.writes = false;
  return EncodeReads(transfer.keys);
}

void EtcdTransfers::Draw(Transfer* transfer) {
  const uint64_t from = random_.Next() % rows_;
  const uint64_t to = (from + 1 + random_.Next() % (rows_ - 1)) % rows_;
  transfer->keys = {absl::StrCat("account-", from), absl::StrCat("account-", to)};
}

}  // namespace bench

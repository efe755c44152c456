#include "txn/calls/value_shelf.h"

#include <algorithm>
#include <utility>

#include "runtime/admission/memory_gauge.h"
#include "runtime/base/threshold.h"
#include "runtime/tasks/executor.h"
#include "txn/calls/calls.h"
#include "txn/calls/no_memory.h"

namespace txn {

namespace {

constexpr runtime::Threshold kWholeReplyBytesMax{4 << 20, 32};
constexpr runtime::Threshold kSliceBytes{1 << 20, 16};
constexpr size_t kShelfBytesMax = 512 << 20;
constexpr size_t kTightShelfBytesMax = 32 << 20;
constexpr runtime::Duration kShelfLife = std::chrono::seconds(4);

}  // namespace

absl::StatusOr<uint64_t> ValueShelf::Shelve(Cells* cells, runtime::Random* random) {
  size_t bytes = 0;
  for (const proto::Cell& cell : *cells) bytes += cell.value().size();
  if (bytes <= kWholeReplyBytesMax) return 0;
  size_t taken = 0;
  for (const auto& [ticket, other] : shelved_) taken += other.bytes;
  if (taken > kTightShelfBytesMax && runtime::IsMemoryTight()) return NoMemory();
  if (taken > kShelfBytesMax) {
    return Refuse(Refusal::Kind::kNotNow, "too many large values are being read");
  }
  const uint64_t ticket = random->Next() | 1;
  Shelved& shelved = shelved_[ticket] = {{}, bytes, runtime::Now()};
  for (proto::Cell& cell : *cells) {
    cell.set_shelved_bytes(cell.value().size());
    if (cell.has_value()) shelved.values.push_back(std::exchange(*cell.mutable_value(), {}));
  }
  return ticket;
}

std::string ValueShelf::Fetch(uint64_t ticket, uint64_t offset) {
  const auto found = shelved_.find(ticket);
  if (found == shelved_.end()) return "";
  found->second.used_at = runtime::Now();
  std::string slice;
  size_t skip = offset;
  for (const std::string& value : found->second.values) {
    if (skip < value.size()) slice.append(value, skip, kSliceBytes - slice.size());
    skip -= std::min(skip, value.size());
  }
  if (offset + slice.size() >= found->second.bytes) shelved_.erase(found);
  return slice;
}

void ValueShelf::DropAbandoned() {
  std::erase_if(shelved_,
                [](const auto& one) { return runtime::Now() - one.second.used_at > kShelfLife; });
}

runtime::Task<absl::Status> FetchShelved(runtime::Network* network, runtime::NodeId node,
                                         uint64_t group, uint64_t ticket, ValueShelf::Cells* cells,
                                         runtime::Duration timeout) {
  proto::FetchRequest request;
  request.set_group(group);
  request.set_shelf(ticket);
  proto::FetchReply reply;
  absl::string_view rest;
  for (proto::Cell& cell : *cells) {
    if (!cell.has_value()) continue;
    std::string& value = *cell.mutable_value();
    value.reserve(cell.shelved_bytes());
    while (value.size() < cell.shelved_bytes()) {
      if (rest.empty()) {
        CO_ASSIGN_OR_RETURN(reply,
                            co_await paxos::CallReplica(network, kFetch, node, request, timeout));
        rest = reply.slice();
        if (rest.empty()) co_return Refuse(Refusal::Kind::kNotNow, "a large reply has expired");
        request.set_offset(request.offset() + rest.size());
      }
      const size_t count = std::min(rest.size(), cell.shelved_bytes() - value.size());
      value.append(rest.data(), count);
      rest.remove_prefix(count);
    }
  }
  co_return absl::OkStatus();
}

}  // namespace txn

#include "shardmaster/kernel/splits/common_tables.h"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "shardmaster/kernel/sizes.h"
#include "shardmaster/kernel/splits/cut.h"
#include "storage/key_space.h"

namespace shardmaster {
namespace {

using runtime::Duration;
using runtime::MonotonicTime;
using storage::IdOfKey;
using txn::LoadSample;
using Tables = std::vector<uint64_t>;

// A table matters if this share of the sampled transactions read it, and if it ties as many.
constexpr double kReadersMin = 0.1;
// The most read tables are tried. The others can be chosen in a later round.
constexpr size_t kTablesTried = 16;
// A common table may have this many writes for each of its reads, within these limits for a second.
// A lone writer that waits for each promise must exceed the higher one.
constexpr double kWritesForReadMax = 0.005;
constexpr double kWritesAlwaysAllowed = 1;
constexpr double kWritesMax = 4;
// It is in use from this many reads a second, and keeps its local reads for a while without them.
constexpr double kReadsMin = 10;
constexpr Duration kUnreadMax = std::chrono::minutes(10);
constexpr Duration kFirstBar = std::chrono::seconds(15);
constexpr Duration kLongestBar = std::chrono::hours(1);

std::set<uint64_t> TablesOf(const LoadSample& sample) {
  std::set<uint64_t> tables;
  for (const LoadSample::Touch& touch : sample.touches) tables.insert(IdOfKey(touch.key));
  return tables;
}

bool MayBeCommon(const Picture& picture, const Picture::Shard& shard, uint64_t table) {
  return table != 0 && !std::ranges::binary_search(picture.not_common, table) &&
         shard.keys.Contains(storage::IdRange(table)) && !HasWishes(picture, table);
}

// Returns the tables that many transactions read and none writes, the most read first.
Tables FindOnlyRead(const Picture& picture, const Picture::Shard& shard) {
  std::map<uint64_t, double> readers;
  std::set<uint64_t> written;
  for (const LoadSample& sample : shard.load.samples) {
    for (const LoadSample::Touch& touch : sample.touches) {
      if (touch.writes) written.insert(IdOfKey(touch.key));
    }
    if (!sample.locks) continue;
    for (const uint64_t table : TablesOf(sample)) ++readers[table];
  }
  Tables tables;
  for (const auto& [table, count] : readers) {
    if (count >= kReadersMin * static_cast<double>(shard.load.samples.size()) &&
        !written.contains(table) && MayBeCommon(picture, shard, table)) {
      tables.push_back(table);
    }
  }
  std::ranges::sort(tables, {}, [&](uint64_t table) { return std::pair(-readers[table], table); });
  tables.resize(std::min(tables.size(), kTablesTried));
  return tables;
}

// Returns those of the tables whose keys do not follow the tenants of the others.
Tables FindTies(const Picture& picture, const Picture::Shard& shard, const Tables& tables) {
  const auto share_cut = [&](Tables without) {
    const auto cut = FindCut(picture, shard, {.into_sets = true, .without = std::move(without)});
    return cut ? cut->share_cut : 1;
  };
  const double least = share_cut(tables);
  Tables ties;
  for (const uint64_t table : tables) {
    Tables others = tables;
    std::erase(others, table);
    if (share_cut(std::move(others)) >= least + kReadersMin) ties.push_back(table);
  }
  return ties;
}

// Returns those of the tables for which transactions of other shards come to this one.
Tables FindVisited(const Ledger& ledger, size_t shard, Tables tables) {
  const std::vector<LoadSample>& samples = ledger.shard(shard).load.samples;
  const auto is_only_read = [&](uint64_t table) { return std::ranges::count(tables, table) > 0; };
  std::map<uint64_t, double> visits;
  for (const LoadSample& sample : samples) {
    const std::set<uint64_t> used = TablesOf(sample);
    if (!sample.locks || !std::ranges::all_of(used, is_only_read)) continue;
    for (const uint64_t table : used) ++visits[table];
  }
  const double shared =
      ledger.demand().Shared(shard) / std::max(ledger.demand().Total(shard).minute, 1.0);
  std::erase_if(tables, [&](uint64_t table) {
    return std::min(visits[table] / static_cast<double>(samples.size()), shared) < 2 * kReadersMin;
  });
  return tables;
}

}  // namespace

std::optional<Order> ChooseCommonTables(const Ledger& ledger, size_t shard, const Homes& homes,
                                        const std::string& why) {
  const Picture& picture = ledger.picture();
  const Picture::Shard& whole = ledger.shard(shard);
  if (!picture.splits_into_sets || whole.load.samples.size() < 2 * kSamplesPerPart)
    return std::nullopt;
  const Tables read = FindOnlyRead(picture, whole);
  if (read.empty()) return std::nullopt;
  Tables tables = FindVisited(ledger, shard, read);
  const char* how = "the transactions of other shards read";
  if (tables.empty()) {
    tables = FindTies(picture, whole, read);
    how = "the transactions of all tenants read";
    if (tables.empty() || !WouldSplitPay(ledger, shard, homes, tables)) return std::nullopt;
  }
  std::string reason = absl::StrCat(why, ", and ", how, " this table");
  if (tables.size() > 1) absl::StrAppend(&reason, " and ", tables.size() - 1, " more");
  return Order{.kind = Order::Kind::kBeginLocalReads,
               .group = whole.group,
               .at = storage::IdPrefix(tables.front()),
               .tables = std::move(tables),
               .reason = absl::StrCat(reason, "; no sample has a write there")};
}

std::optional<Order> CommonTables::Judge(MonotonicTime now, const Picture& picture,
                                         uint64_t table) {
  History& history = histories_.try_emplace(table, History{now}).first->second;
  const storage::KeyRange range = storage::IdRange(table);
  Order order{.kind = Order::Kind::kEndLocalReads, .group = {}, .at = range.start};
  double reads = 0;
  double writes = 0;
  auto shard = std::ranges::lower_bound(picture.shards, range.start, {},
                                        [](const auto& one) { return one.keys.span().start; });
  for (; shard != picture.shards.end() && range.Contains(shard->keys.span()); ++shard) {
    if (!shard->load.settled) return std::nullopt;
    order.group = shard->group;
    reads += shard->load.requests;
    writes += shard->load.writes;
    for (const Picture::Node& node : picture.nodes) {
      const auto found = node.load.local_reads.find(shard->group);
      if (found != node.load.local_reads.end()) reads += found->second;
    }
  }
  if (order.group == storage::GroupId()) return std::nullopt;  // It has no shard of its own yet.
  if (reads >= kReadsMin) history.read_at = now;
  if (writes > std::clamp(kWritesForReadMax * reads, kWritesAlwaysAllowed, kWritesMax)) {
    history.barred_at = now;
    history.bar = std::clamp(4 * history.bar, kFirstBar, kLongestBar);
    order.reason = absl::StrCat("it has ", std::lround(writes), " writes and ", std::lround(reads),
                                " reads a second, and local reads make each write wait");
  } else if (now - history.read_at >= kUnreadMax) {
    order.reason = "it has hardly been read for ten minutes";
  } else {
    return std::nullopt;
  }
  order.tables = {table};
  return order;
}

std::vector<Order> CommonTables::Review(MonotonicTime now, Picture* picture) {
  std::vector<Order> orders;
  for (const uint64_t table : picture->common) {
    if (std::optional<Order> order = Judge(now, *picture, table)) orders.push_back(*order);
  }
  for (auto next = histories_.begin(); next != histories_.end();) {
    auto& [table, history] = *next;
    const Duration since = now - history.barred_at;
    if (since < history.bar) picture->not_common.push_back(table);
    // The length of a bar is remembered for a while, so that a relapse gets a longer one.
    if (since >= history.bar + kUnreadMax) history.bar = {};
    const bool is_common = std::ranges::binary_search(picture->common, table);
    if (!is_common) history.read_at = now;
    next = is_common || history.bar > Duration(0) ? std::next(next) : histories_.erase(next);
  }
  std::ranges::sort(picture->not_common);
  return orders;
}

std::vector<uint64_t> CommonTables::After(const Picture& picture,
                                          const std::vector<Order>& orders) {
  std::set<uint64_t> common(picture.common.begin(), picture.common.end());
  for (const Order& order : orders) {
    for (const uint64_t table : order.tables) {
      if (order.kind == Order::Kind::kBeginLocalReads) common.insert(table);
      if (order.kind == Order::Kind::kEndLocalReads) common.erase(table);
    }
  }
  return {common.begin(), common.end()};
}

}  // namespace shardmaster

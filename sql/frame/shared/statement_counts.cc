#include "sql/frame/shared/statement_counts.h"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <utility>

namespace sql {

double FingerprintCounts::UpperBoundMs(size_t bucket) {
  return std::exp2(static_cast<double>(bucket + 1) / 4) / 1000;
}

void FingerprintCounts::AddCall(runtime::Duration time, uint64_t rows_of_call) {
  const double ms = std::chrono::duration<double, std::milli>(time).count();
  min_ms = calls == 0 ? ms : std::min(min_ms, ms);
  max_ms = std::max(max_ms, ms);
  ++calls;
  rows += rows_of_call;
  total_ms += ms;
  sum_of_squares += ms * ms;
  ++buckets[std::min(kBuckets - 1, static_cast<size_t>(4 * std::log2(std::max(1.0, 1000 * ms))))];
}

StatementCounts::StatementCounts(runtime::Metrics* metrics)
    : metrics_(*metrics),
      commits_(metrics->GetCounter("isochron_sql_commits_total",
                                   "Read-write transactions that committed", {})),
      aborts_(metrics->GetCounter(
          "isochron_sql_aborts_total",
          "Attempts of transactions that were aborted, also those that the node repeated", {})) {
  // Prometheus misses the first increase of a counter that does not start at zero.
  for (const char* sqlstate : {"40001", "40003", "53100", "53200", "57P03", "XX001"})
    ErrorsOf(sqlstate);
}

std::shared_ptr<FingerprintCounts> StatementCounts::Use(const syntax::Fingerprint& fingerprint,
                                                        TableId database, const std::string& user) {
  auto found = kinds_.find(std::tie(fingerprint.id, database, user));
  if (found == kinds_.end()) {
    if (kinds_.size() == kKindsMax) Evict();
    found =
        kinds_.emplace(Key(fingerprint.id, database, user), std::make_shared<FingerprintCounts>())
            .first;
    found->second->query = fingerprint.text;
  }
  ++found->second->usage;
  return found->second;
}

void StatementCounts::Reset(const std::function<bool(const Key&)>& matches) {
  std::erase_if(kinds_, [&matches](const auto& entry) { return matches(entry.first); });
}

void StatementCounts::Evict() {
  std::vector<Kinds::iterator> all;
  all.reserve(kinds_.size());
  for (auto entry = kinds_.begin(); entry != kinds_.end(); ++entry) {
    entry->second->usage /= 2;
    all.push_back(entry);
  }
  std::ranges::nth_element(all, all.begin() + kKindsMax / 10, {},
                           [](Kinds::iterator entry) { return entry->second->usage; });
  for (size_t i = 0; i < kKindsMax / 10; ++i) kinds_.erase(all[i]);
  ++evictions_;
}

runtime::Counter& StatementCounts::ErrorsOf(const std::string& sqlstate) {
  constexpr size_t kLabelsMax = 300;  // RAISE can make up any number of codes.
  const std::string label =
      errors_.size() < kLabelsMax || errors_.contains(sqlstate) ? sqlstate : "other";
  runtime::Counter*& counter = errors_[label];
  if (counter == nullptr) {
    counter =
        &metrics_.GetCounter("isochron_sql_errors_total",
                             "Errors that sessions sent to their clients", {{"sqlstate", label}});
  }
  return *counter;
}

}  // namespace sql

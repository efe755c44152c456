#include "storage/range_scan.h"

#include <utility>

#include "absl/strings/match.h"
#include "runtime/blocking.h"
#include "runtime/status_macros.h"
#include "storage/stored_key.h"

namespace storage {
namespace {

// After skipping this number of versions with Next(), a seek is cheaper.
constexpr int kStepsBeforeSeek = 8;
constexpr size_t kTimestampBytes = 8;
// Scanning this number of rows takes about half a millisecond.
constexpr int kRowsAtAStretch = 256;

}  // namespace

RangeScan::RangeScan(leveldb::Iterator* iterator, const ScanRequest& request)
    : it_(*iterator), request_(request), stored_(StoredData(request.range)) {}

absl::StatusOr<ScanResult> RangeScan::Run() {
  if (request_.range.empty()) return std::move(result_);
  RETURN_IF_ERROR(request_.order == ScanOrder::kForward ? RunForward() : RunReverse());
  return std::move(result_);
}

absl::string_view RangeScan::StoredKey() const { return {it_.key().data(), it_.key().size()}; }

bool RangeScan::AtPrefix() const {
  return it_.Valid() && StoredKey().size() == prefix_.size() + kTimestampBytes &&
         absl::StartsWith(StoredKey(), prefix_);
}

std::string RangeScan::SeekOfTimestamp() const {
  // Take the encoded timestamp from the end of an arbitrary data key.
  const std::string any = DataKey("", request_.at);
  return prefix_ + any.substr(any.size() - kTimestampBytes);
}

std::string RangeScan::EndOfVersions() const {
  return prefix_ + std::string(kTimestampBytes, '\xff') + '\0';
}

absl::Status RangeScan::RunForward() {
  it_.Seek(stored_.start);
  while (it_.Valid() && StoredKey() < stored_.end && !stopped_) {
    ASSIGN_OR_RETURN(const DataKeyParts parts, SplitDataKey(StoredKey()));
    prefix_.assign(parts.prefix.data(), parts.prefix.size());
    if (IsPiecePrefix(prefix_)) {
      it_.Seek(StoredPieces(prefix_).end);
      continue;
    }
    // Advance to the newest visible version.
    for (int step = 0; AtPrefix() && SplitDataKey(StoredKey())->timestamp > request_.at; ++step) {
      if (step < kStepsBeforeSeek) {
        it_.Next();
      } else {
        it_.Seek(SeekOfTimestamp());
      }
    }
    if (!AtPrefix()) continue;
    RETURN_IF_ERROR(Take(StoredKey(), {it_.value().data(), it_.value().size()}));
    // Skip the key's older versions.
    for (int step = 0; AtPrefix(); ++step) {
      if (step < kStepsBeforeSeek) {
        it_.Next();
      } else {
        it_.Seek(EndOfVersions());
      }
    }
  }
  return absl::OkStatus();
}

absl::Status RangeScan::RunReverse() {
  it_.Seek(stored_.end);
  if (it_.Valid()) {
    it_.Prev();
  } else {
    it_.SeekToLast();
  }
  while (it_.Valid() && StoredKey() >= stored_.start && !stopped_) {
    RETURN_IF_ERROR(TakeKeyInReverse());
  }
  return absl::OkStatus();
}

absl::Status RangeScan::TakeKeyInReverse() {
  ASSIGN_OR_RETURN(const DataKeyParts parts, SplitDataKey(StoredKey()));
  prefix_.assign(parts.prefix.data(), parts.prefix.size());
  if (IsPiecePrefix(prefix_)) {
    it_.Seek(StoredPieces(prefix_).start);
    if (it_.Valid()) it_.Prev();
    return absl::OkStatus();
  }
  std::string key;
  std::string value;
  int steps = 0;
  for (; AtPrefix() && SplitDataKey(StoredKey())->timestamp <= request_.at; ++steps) {
    if (steps == kStepsBeforeSeek) {
      it_.Seek(SeekOfTimestamp());
      RETURN_IF_ERROR(AtPrefix() ? Take(StoredKey(), {it_.value().data(), it_.value().size()})
                                 : absl::OkStatus());
      key.clear();
      break;
    }
    key = it_.key().ToString();
    value = it_.value().ToString();
    it_.Prev();
  }
  if (!key.empty()) RETURN_IF_ERROR(Take(key, value));
  // Skip the key's newer versions.
  if (AtPrefix()) {
    it_.Seek(prefix_);
    if (it_.Valid()) it_.Prev();
  }
  return absl::OkStatus();
}

absl::Status RangeScan::Take(absl::string_view stored_key, absl::string_view sealed) {
  if (++taken_ % kRowsAtAStretch == 0) runtime::GiveWay();
  ASSIGN_OR_RETURN(const StoredVersion version, UnsealVersion(stored_key, sealed));
  if (version.kind == VersionKind::kDeletion) return absl::OkStatus();
  ASSIGN_OR_RETURN(const DataKeyParts parts, SplitDataKey(stored_key));
  ASSIGN_OR_RETURN(Key key, KeyOfDataPrefix(parts.prefix));
  bytes_ += key.size() + version.row.size();
  ends_in_pieces_ = version.kind == VersionKind::kRowInPieces;
  if (ends_in_pieces_ || result_.rows.size() + 1 >= request_.rows_max ||
      bytes_ >= request_.bytes_max) {
    stopped_ = true;
    KeyRange rest = request_.order == ScanOrder::kForward
                        ? KeyRange{KeyAfter(key), request_.range.end}
                        : KeyRange{request_.range.start, key};
    // A reverse scan ends at the empty key: as the end of `rest`, it would mean infinity.
    const bool is_first = request_.order == ScanOrder::kReverse && key.empty();
    if (!rest.empty() && !is_first) result_.rest = std::move(rest);
  }
  result_.rows.push_back({std::move(key), parts.timestamp, std::string(version.row)});
  return absl::OkStatus();
}

}  // namespace storage

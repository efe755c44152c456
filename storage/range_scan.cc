#include "storage/range_scan.h"

#include <leveldb/iterator.h>

#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "runtime/blocking.h"
#include "runtime/status_macros.h"
#include "storage/coding.h"
#include "storage/database.h"
#include "storage/stored_key.h"

namespace storage {
namespace {

// After skipping this number of versions with Next(), a seek is cheaper.
constexpr int kStepsBeforeSeek = 8;
constexpr size_t kTimestampBytes = 8;
// Scanning this number of rows takes about half a millisecond.
constexpr int kRowsAtAStretch = 2048;

absl::string_view BytesOf(leveldb::Slice slice) { return {slice.data(), slice.size()}; }

// A faster KeyOfDataPrefix() for the prefixes of versions. It reuses one buffer.
class DataKeyDecoder {
 public:
  // The result is valid until the next call.
  absl::StatusOr<absl::string_view> Decode(absl::string_view prefix) {
    if (buffer_.size() < prefix.size()) buffer_.resize(prefix.size());
    char* const key = buffer_.data();
    size_t size = 0;
    // A tag precedes the escaped key, and the terminator 00 01 follows it. 00 FF stands for 00.
    const size_t end = prefix.size() - 2;
    size_t next = 1;
    bool valid = prefix[end] == '\0' && prefix[end + 1] == '\1';
    while (next < end) {
      const char byte = prefix[next++];
      key[size++] = byte;
      if (byte == '\0') valid &= prefix[next++] == '\xff';
    }
    if (!valid) return absl::DataLossError("the store holds a key of no known form");
    return absl::string_view(key, size);
  }

 private:
  std::string buffer_;
};

// One scan over a LevelDB iterator, whose status the caller must check afterwards.
class RangeScan {
 public:
  RangeScan(leveldb::Iterator* iterator, const ScanRequest& request, RowVisitor visit,
            size_t dead_keys_max)
      : it_(*iterator),
        request_(request),
        visit_(visit),
        dead_keys_max_(dead_keys_max),
        stored_(StoredData(request.range)) {}
  // A row in pieces is returned without its value.
  absl::StatusOr<ScanResult> Run();

 private:
  absl::Status RunForward();
  absl::Status RunReverse();
  // Processes one key, starting at its oldest version, and leaves the iterator before that key.
  absl::Status TakeKeyInReverse();
  absl::Status Take(absl::string_view stored_key, absl::string_view sealed);
  absl::Status StopAfterCurrentKey();
  void StopAfter(absl::string_view key);
  // Whether the iterator is at a version of the current key, prefix_.
  bool AtPrefix() const;
  // Seek targets: the current key's newest visible version, and the end of its versions.
  std::string SeekOfTimestamp() const;
  std::string EndOfVersions() const;
  absl::string_view StoredKey() const { return BytesOf(it_.key()); }
  absl::string_view StoredValue() const { return BytesOf(it_.value()); }

  leveldb::Iterator& it_;
  const ScanRequest& request_;
  const RowVisitor visit_;
  const size_t dead_keys_max_;
  const KeyRange stored_;
  std::string prefix_;  // The stored prefix of the current key.
  DataKeyDecoder keys_;
  ScanResult result_;
  size_t keys_seen_ = 0;
  size_t rows_ = 0;
  size_t bytes_ = 0;
  int taken_ = 0;
  bool stopped_ = false;
};

absl::StatusOr<ScanResult> RangeScan::Run() {
  if (request_.range.empty()) return std::move(result_);
  RETURN_IF_ERROR(request_.order == ScanOrder::kForward ? RunForward() : RunReverse());
  return std::move(result_);
}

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
  bool found = false;  // The current key's newest visible version was taken.
  int skipped = 0;
  for (it_.Seek(stored_.start); !stopped_ && it_.Valid();) {
    const absl::string_view stored_key = StoredKey();
    if (stored_key >= stored_.end) break;
    ASSIGN_OR_RETURN(const DataKeyParts parts, SplitDataKey(stored_key));
    if (parts.prefix != prefix_) {
      if (IsPiecePrefix(parts.prefix)) {
        it_.Seek(StoredPieces(parts.prefix).end);
        continue;
      }
      if (keys_seen_ - rows_ >= dead_keys_max_) return StopAfterCurrentKey();
      ++keys_seen_;
      prefix_.assign(parts.prefix.data(), parts.prefix.size());
      found = false;
      skipped = 0;
    }
    if (!found && parts.timestamp <= request_.at) {
      RETURN_IF_ERROR(Take(stored_key, StoredValue()));
      found = true;
      skipped = 0;
    }
    if (skipped++ < kStepsBeforeSeek) {
      it_.Next();
    } else {
      it_.Seek(found ? EndOfVersions() : SeekOfTimestamp());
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
      RETURN_IF_ERROR(AtPrefix() ? Take(StoredKey(), StoredValue()) : absl::OkStatus());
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
  if (!stopped_ && ++keys_seen_ - rows_ >= dead_keys_max_) return StopAfterCurrentKey();
  return absl::OkStatus();
}

absl::Status RangeScan::Take(absl::string_view stored_key, absl::string_view sealed) {
  if (++taken_ % kRowsAtAStretch == 0) runtime::GiveWay();
  ASSIGN_OR_RETURN(const StoredVersion version, UnsealVersion(stored_key, sealed));
  if (version.kind == VersionKind::kDeletion) return absl::OkStatus();
  ASSIGN_OR_RETURN(const DataKeyParts parts, SplitDataKey(stored_key));
  ASSIGN_OR_RETURN(const absl::string_view key, keys_.Decode(parts.prefix));
  bytes_ += key.size() + version.row.size();
  if (version.kind == VersionKind::kRowInPieces) {
    result_.rows.push_back({Key(key), parts.timestamp, ""});
    StopAfter(key);
  } else if (!visit_(key, parts.timestamp, version.row) || ++rows_ >= request_.rows_max ||
             bytes_ >= request_.bytes_max) {
    StopAfter(key);
  }
  return absl::OkStatus();
}

absl::Status RangeScan::StopAfterCurrentKey() {
  ASSIGN_OR_RETURN(const absl::string_view key, keys_.Decode(prefix_));
  StopAfter(key);
  return absl::OkStatus();
}

void RangeScan::StopAfter(absl::string_view key) {
  stopped_ = true;
  KeyRange rest = request_.order == ScanOrder::kForward
                      ? KeyRange{KeyAfter(key), request_.range.end}
                      : KeyRange{request_.range.start, Key(key)};
  // A reverse scan ends at the empty key: as the end of `rest`, it would mean infinity.
  const bool is_first = request_.order == ScanOrder::kReverse && key.empty();
  if (!rest.empty() && !is_first) result_.rest = std::move(rest);
}

// Checks the part of the requested range that `result` answers for.
absl::Status CheckScanned(const Damage& damage, const ScanRequest& request,
                          const ScanResult& result) {
  if (damage.empty()) return absl::OkStatus();
  KeyRange scanned = request.range;
  if (result.rest && request.order == ScanOrder::kForward) scanned.end = result.rest->start;
  if (result.rest && request.order == ScanOrder::kReverse) scanned.start = result.rest->end;
  return CheckRows(damage, scanned);
}

// Visits the versions in a range of stored keys. The caller must check the iterator's status.
absl::Status WalkVersions(View* view, leveldb::Iterator* it, const KeyRange& stored,
                          VersionVisitor visit) {
  DataKeyDecoder keys;
  for (it->Seek(stored.start); it->Valid() && BytesOf(it->key()) < stored.end; it->Next()) {
    ASSIGN_OR_RETURN(const DataKeyParts parts, SplitDataKey(BytesOf(it->key())));
    if (IsPiecePrefix(parts.prefix)) continue;
    ASSIGN_OR_RETURN(const absl::string_view key, keys.Decode(parts.prefix));
    ASSIGN_OR_RETURN(const StoredVersion found,
                     UnsealVersion(BytesOf(it->key()), BytesOf(it->value())));
    Version version{parts.timestamp, std::nullopt};
    if (found.kind == VersionKind::kRow) version.value.emplace(found.row);
    if (found.kind == VersionKind::kRowInPieces) {
      version.value.emplace();
      for (uint32_t i = 0; i < ReadFixed32(found.row.data()); ++i) {
        RETURN_IF_ERROR(view->AppendPiece(key, parts.timestamp, i, &*version.value));
      }
    }
    visit(key, std::move(version));
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<ScanResult> VisitRows(View* view, const ScanRequest& request, RowVisitor visit,
                                     size_t dead_keys_max) {
  RETURN_IF_ERROR(view->CheckHorizon(request.at));
  ASSIGN_OR_RETURN(leveldb::Iterator* const it, view->iterator(View::Caching::kFill));
  absl::StatusOr<ScanResult> scanned = RangeScan(it, request, visit, dead_keys_max).Run();
  // Check this first: an unreadable block is the likely cause of any other error.
  RETURN_IF_ERROR(view->IteratorStatus());
  ASSIGN_OR_RETURN(ScanResult result, view->database().Judge(std::move(scanned)));
  RETURN_IF_ERROR(CheckScanned(view->database().recorded_damage(), request, result));
  for (Row& row : result.rows) {
    ASSIGN_OR_RETURN(std::optional<Cell> cell, view->Get(row.key, request.at));
    if (!cell) return view->database().Judge(absl::DataLossError("a scanned row is missing"));
    row.value = std::move(cell->value);
  }
  return result;
}

absl::Status VisitVersions(View* view, const KeyRange& range, VersionVisitor visit) {
  if (range.empty()) return absl::OkStatus();
  RETURN_IF_ERROR(CheckRows(view->database().recorded_damage(), range));
  ASSIGN_OR_RETURN(leveldb::Iterator* const it, view->iterator(View::Caching::kLeave));
  const absl::Status walked = WalkVersions(view, it, StoredData(range), visit);
  RETURN_IF_ERROR(view->IteratorStatus());
  return view->database().Judge(walked);
}

}  // namespace storage

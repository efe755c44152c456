#include "storage/store/scans/range_scan.h"

#include <leveldb/iterator.h>

#include <string>
#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/world/blocking.h"
#include "storage/coding.h"
#include "storage/store/database.h"
#include "storage/store/scans/key_walk.h"
#include "storage/store/stored_key.h"

namespace storage {
namespace {

// Scanning this number of rows takes about half a millisecond.
constexpr size_t kRowsAtAStretch = 2048;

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

// One scan by a KeyWalk. The caller must check the iterator's status afterwards.
class RangeScan {
 public:
  RangeScan(View* view, leveldb::Iterator* iterator, const ScanRequest& request, RowVisitor visit)
      : walk_(view, iterator, request.range, request.at, request.order),
        request_(request),
        visit_(visit) {}
  // A row in pieces is returned without its value.
  absl::StatusOr<ScanResult> Run(size_t dead_keys_max);

 private:
  void Take(absl::string_view key, const KeyWalk::VisibleRow& row);
  void StopAfter(absl::string_view key);

  KeyWalk walk_;
  const ScanRequest& request_;
  const RowVisitor visit_;
  ScanResult result_;
  size_t rows_ = 0;
  size_t bytes_ = 0;
  bool stopped_ = false;
};

absl::StatusOr<ScanResult> RangeScan::Run(size_t dead_keys_max) {
  DataKeyDecoder keys;
  for (size_t seen = 1; !stopped_; ++seen) {
    ASSIGN_OR_RETURN(const bool more, walk_.Next());
    if (!more) break;
    if (seen % kRowsAtAStretch == 0) runtime::GiveWay();
    const std::optional<KeyWalk::VisibleRow>& row = walk_.row();
    if (!row && seen - rows_ < dead_keys_max) continue;
    ASSIGN_OR_RETURN(const absl::string_view key, keys.Decode(walk_.prefix()));
    if (row) {
      Take(key, *row);
    } else {
      StopAfter(key);
    }
  }
  walk_.Finish();
  return std::move(result_);
}

void RangeScan::Take(absl::string_view key, const KeyWalk::VisibleRow& row) {
  bytes_ += key.size() + row.version.row.size();
  if (row.version.kind == VersionKind::kRowInPieces) {
    result_.rows.push_back({Key(key), row.timestamp, ""});
    StopAfter(key);
  } else if (!visit_(key, row.timestamp, row.version.row) || ++rows_ >= request_.rows_max ||
             bytes_ >= request_.bytes_max) {
    StopAfter(key);
  }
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
absl::Status CheckScanned(const View& view, const ScanRequest& request, const ScanResult& result) {
  if (view.damage() == nullptr) return absl::OkStatus();
  KeyRange scanned = request.range;
  if (result.rest && request.order == ScanOrder::kForward) scanned.end = result.rest->start;
  if (result.rest && request.order == ScanOrder::kReverse) scanned.start = result.rest->end;
  return view.CheckIntact(scanned);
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
  ASSIGN_OR_RETURN(leveldb::Iterator* const it, view->iterator(View::Caching::kFill, request.at));
  absl::StatusOr<ScanResult> scanned = RangeScan(view, it, request, visit).Run(dead_keys_max);
  // Check this first: an unreadable block is the likely cause of any other error.
  RETURN_IF_ERROR(view->IteratorStatus());
  ASSIGN_OR_RETURN(ScanResult result, view->database().Judge(std::move(scanned)));
  RETURN_IF_ERROR(CheckScanned(*view, request, result));
  for (Row& row : result.rows) {
    ASSIGN_OR_RETURN(std::optional<Cell> cell, view->Get(row.key, request.at));
    if (!cell) return view->database().Judge(absl::DataLossError("a scanned row is missing"));
    row.value = std::move(cell->value);
  }
  return result;
}

absl::Status VisitVersions(View* view, const KeyRange& range, VersionVisitor visit) {
  if (range.empty()) return absl::OkStatus();
  RETURN_IF_ERROR(view->CheckIntact(range));
  ASSIGN_OR_RETURN(leveldb::Iterator* const it, view->iterator(View::Caching::kLeave));
  const absl::Status walked = WalkVersions(view, it, StoredData(range), visit);
  RETURN_IF_ERROR(view->IteratorStatus());
  return view->database().Judge(walked);
}

}  // namespace storage

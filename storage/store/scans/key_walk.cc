#include "storage/store/scans/key_walk.h"

#include <leveldb/iterator.h>

#include "absl/strings/match.h"
#include "runtime/base/status_macros.h"

namespace storage {
namespace {

// After skipping this number of versions one by one, a seek is cheaper.
constexpr int kStepsBeforeSeek = 8;

}  // namespace

KeyWalk::KeyWalk(View* view, leveldb::Iterator* iterator, const KeyRange& range,
                 runtime::Timestamp at, ScanOrder order)
    : it_(*iterator),
      stored_(StoredData(range)),
      at_(at),
      forward_(order == ScanOrder::kForward),
      finder_(view, stored_, at, order) {
  if (range.empty()) place_ = Place::kSkippedOut;
}

absl::StatusOr<bool> KeyWalk::Next() {
  if (place_ == Place::kNotBegun) {
    SeekBehind(finder_.Begin());
  } else if (place_ != Place::kSkippedOut) {
    LeaveKey();
  }
  while (place_ != Place::kSkippedOut && it_.Valid()) {
    const absl::string_view stored_key = StoredKey();
    if (forward_ ? stored_key >= stored_.end : stored_key < stored_.start) break;
    ASSIGN_OR_RETURN(const DataKeyParts parts, SplitDataKey(stored_key));
    if (IsPiecePrefix(parts.prefix)) {
      const KeyRange pieces = StoredPieces(parts.prefix);
      if (forward_) {
        it_.Seek(pieces.end);
      } else {
        SeekBefore(pieces.start);
      }
    } else if (const std::optional<std::string> edge = finder_.Arrive(parts.prefix)) {
      SeekBehind(*edge);
    } else {
      prefix_.assign(parts.prefix.data(), parts.prefix.size());
      row_.reset();
      changed_later_ = false;
      RETURN_IF_ERROR(forward_ || place_ == Place::kAtNewest ? ReadFromNewest() : ReadFromOldest());
      if (row_ || changed_later_) {
        finder_.PassLive(prefix_);
      } else {
        finder_.PassDead(deleted_);
      }
      return true;
    }
  }
  return false;
}

void KeyWalk::LeaveKey() {
  if (finder_.Adjoins(prefix_)) return SeekBehind(finder_.SkipAdjoining());
  if (place_ == Place::kLeftKey) return;
  place_ = Place::kLeftKey;
  if (!forward_) return SeekBefore(prefix_);
  for (int steps = 0; steps < kStepsBeforeSeek; ++steps) {
    it_.Next();
    if (!AtPrefix()) return;
  }
  it_.Seek(PrefixAfter(prefix_));
}

void KeyWalk::SeekBehind(const std::string& edge) {
  const bool beyond = forward_ ? edge >= stored_.end : edge <= stored_.start;
  place_ = beyond ? Place::kSkippedOut : Place::kLeftKey;
  if (beyond) return;
  if (forward_) return it_.Seek(edge);
  // LevelDB seeks forwards, through all tombstones. So aim at a key that probably exists.
  const std::optional<std::string> before = PrefixBefore(edge);
  it_.Seek(before.value_or(edge));
  if (!it_.Valid()) return it_.SeekToLast();
  if (!before || !absl::StartsWith(StoredKey(), *before)) return it_.Prev();
  place_ = Place::kAtNewest;
}

void KeyWalk::SeekBefore(const std::string& stored_key) {
  it_.Seek(stored_key);
  if (it_.Valid()) it_.Prev();
}

absl::Status KeyWalk::ReadFromNewest() {
  place_ = Place::kAtKey;
  for (int steps = 0; TimestampOfDataKey(StoredKey()) > at_; ++steps) {
    changed_later_ = true;
    if (steps < kStepsBeforeSeek) {
      it_.Next();
    } else {
      it_.Seek(VersionKey(prefix_, at_));
    }
    if (AtPrefix()) continue;
    if (forward_) place_ = Place::kLeftKey;
    return absl::OkStatus();
  }
  return Read(StoredKey(), StoredValue());
}

absl::Status KeyWalk::ReadFromOldest() {
  visible_key_.clear();
  // The last step would enter the stretch that follows.
  const int steps_max = finder_.Adjoins(prefix_) ? 0 : kStepsBeforeSeek;
  for (int steps = 0; AtPrefix(); ++steps, it_.Prev()) {
    if (steps == steps_max) {
      it_.Seek(prefix_);
      return AtPrefix() ? ReadFromNewest() : absl::DataLossError("a scanned row is missing");
    }
    if (TimestampOfDataKey(StoredKey()) > at_) {
      changed_later_ = true;
    } else {
      visible_key_.assign(it_.key().data(), it_.key().size());
      visible_value_.assign(it_.value().data(), it_.value().size());
    }
  }
  place_ = Place::kLeftKey;
  return visible_key_.empty() ? absl::OkStatus() : Read(visible_key_, visible_value_);
}

absl::Status KeyWalk::Read(absl::string_view stored_key, absl::string_view sealed) {
  ASSIGN_OR_RETURN(const StoredVersion version, UnsealVersion(stored_key, sealed));
  if (version.kind == VersionKind::kDeletion) {
    deleted_ = TimestampOfDataKey(stored_key);
  } else {
    row_ = {TimestampOfDataKey(stored_key), version};
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> KeyWalk::FindLaterDeletion() {
  row_.reset();
  place_ = Place::kAtKey;
  for (it_.Seek(prefix_); AtPrefix(); it_.Next()) {
    if (TimestampOfDataKey(StoredKey()) <= at_) return false;
    ASSIGN_OR_RETURN(const StoredVersion version, UnsealVersion(StoredKey(), StoredValue()));
    if (version.kind == VersionKind::kDeletion) return true;
  }
  if (forward_) place_ = Place::kLeftKey;
  return false;
}

void KeyWalk::Finish() {
  if (place_ == Place::kNotBegun || !it_.status().ok()) return;
  if (finder_.IsHeavy()) {
    const absl::StatusOr<std::string> reached = Reached();
    if (!reached.ok()) return;
    finder_.EndAt(*reached);
  }
  finder_.Share();
}

absl::StatusOr<std::string> KeyWalk::Reached() const {
  if (place_ == Place::kSkippedOut) return forward_ ? stored_.end : stored_.start;
  if (place_ == Place::kAtKey) return forward_ ? PrefixAfter(prefix_) : prefix_;
  // The run goes on to the entry that the iterator has found, even outside the range.
  if (!it_.Valid() || !IsDataKey(StoredKey())) {
    return forward_ ? StoredData({}).end : StoredData({}).start;
  }
  ASSIGN_OR_RETURN(const DataKeyParts parts, SplitDataKey(StoredKey()));
  ASSIGN_OR_RETURN(const Key key, KeyOfDataPrefix(parts.prefix));
  return DataPrefix(forward_ ? key : KeyAfter(key));
}

bool KeyWalk::AtPrefix() const {
  if (!it_.Valid()) return false;
  const absl::string_view stored_key = StoredKey();
  return stored_key.size() == prefix_.size() + sizeof(int64_t) &&
         absl::StartsWith(stored_key, prefix_);
}

absl::string_view KeyWalk::StoredKey() const {
  const leveldb::Slice key = it_.key();
  return {key.data(), key.size()};
}

absl::string_view KeyWalk::StoredValue() const {
  const leveldb::Slice value = it_.value();
  return {value.data(), value.size()};
}

}  // namespace storage

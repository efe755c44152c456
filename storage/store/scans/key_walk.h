// KeyWalk: visits the keys of a range in either order, and finds the row of each at a timestamp.
//
//   KeyWalk walk(view, iterator, range, at, order);
//   while (true) {
//     ASSIGN_OR_RETURN(const bool more, walk.Next());
//     if (!more) break;
//     ... walk.row() ...
//   }
//   walk.Finish();
//
// Cost:        a few steps for a key, however many versions it has. Keys whose newest version is a
//              deletion at or below the timestamp are skipped once any walk has passed many of them
//              in a row (stretch_finder.h).
// Errors:      the caller must check the view's IteratorStatus() before it uses any result.
// Concurrency: one thread. Nothing else may move the iterator meanwhile.
#ifndef STORAGE_STORE_SCANS_KEY_WALK_H_
#define STORAGE_STORE_SCANS_KEY_WALK_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/base/time.h"
#include "storage/key_range.h"
#include "storage/store/scans/stretch_finder.h"
#include "storage/store/stored_key.h"
#include "storage/store/view.h"

namespace storage {

class KeyWalk {
 public:
  struct VisibleRow {
    runtime::Timestamp timestamp;
    StoredVersion version;
  };

  // `view` and its `iterator` must outlive the walk.
  KeyWalk(View* view, leveldb::Iterator* iterator, const KeyRange& range, runtime::Timestamp at,
          ScanOrder order);

  // Moves to the next key. Returns false at the end of the range.
  absl::StatusOr<bool> Next();
  // The data prefix of the current key.
  const std::string& prefix() const { return prefix_; }
  // Its row at the walk's timestamp, if it has one. Valid until the next call of another method.
  const std::optional<VisibleRow>& row() const { return row_; }
  // Whether it has a version above the walk's timestamp, and whether one of those is a deletion.
  bool changed_later() const { return changed_later_; }
  absl::StatusOr<bool> FindLaterDeletion();

  // Lets later walks skip the dead keys that this one has passed. Call it at most once, and not
  // after an error of Next().
  void Finish();

 private:
  // Where the walk is.
  enum class Place : uint8_t {
    kNotBegun,
    kAtKey,     // The iterator is at the current key, or has passed only its versions.
    kLeftKey,   // The iterator is at the first entry behind the current key, or at none.
    kAtNewest,  // The iterator is at the newest version of the next key.
    kSkippedOut,
  };

  void LeaveKey();
  // Moves the iterator to the first key behind `edge`.
  void SeekBehind(const std::string& edge);
  // Moves the iterator to the last entry before `stored_key`.
  void SeekBefore(const std::string& stored_key);
  // Reads the current key, starting at its newest or its oldest version.
  absl::Status ReadFromNewest();
  absl::Status ReadFromOldest();
  absl::Status Read(absl::string_view stored_key, absl::string_view sealed);
  // Returns the edge up to which the walk has passed everything.
  absl::StatusOr<std::string> Reached() const;

  // Whether the iterator is at a version of the current key.
  bool AtPrefix() const;
  absl::string_view StoredKey() const;
  absl::string_view StoredValue() const;

  leveldb::Iterator& it_;
  const KeyRange stored_;
  const runtime::Timestamp at_;
  const bool forward_;
  StretchFinder finder_;
  Place place_ = Place::kNotBegun;
  std::string prefix_;
  std::optional<VisibleRow> row_;
  bool changed_later_ = false;
  runtime::Timestamp deleted_ = runtime::Timestamp::Min();
  // Copies of the visible version, if the iterator has moved on.
  std::string visible_key_;
  std::string visible_value_;
};

}  // namespace storage

#endif  // STORAGE_STORE_SCANS_KEY_WALK_H_

// The layout of a store inside LevelDB: its keys, and the checksum in every value.
//
//   meta | name                       store metadata: the format version, and the row files
//   chain | position                  see WriteChain
//   applied | group                   ApplyBatch::SetApplied
//   group | group                     GroupRecord
//   state | group | key               ApplyBatch::PutState
//   data | escaped key | ~timestamp   rows: a key's versions are adjacent, newest first
//   data | key | index | ~timestamp   the pieces of large rows, after the key's versions
//
// Rows sort by key, then by descending timestamp. Each value ends with a CRC-32C of the stored key
// and the value, so that a value under the wrong key is detected too.
//
// Format: docs/formats.md, "Store".
#ifndef STORAGE_STORE_STORED_KEY_H_
#define STORAGE_STORE_STORED_KEY_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/base/time.h"
#include "storage/ids.h"
#include "storage/key_set.h"

namespace storage {

std::string MetaKey(absl::string_view name);
// The record of a row file, and that of the edition of all of them (row_files.h).
std::string FileKey(uint64_t number);
std::string EditionKey();
std::string ChainKey(uint32_t position);
std::string AppliedKey(GroupId group);
std::string GroupKey(GroupId group);
std::string StateKey(GroupId group, absl::string_view key);

void AppendDataKey(absl::string_view key, runtime::Timestamp timestamp, std::string* out);
std::string DataKey(absl::string_view key, runtime::Timestamp timestamp);
// The common prefix of all stored versions of `key`.
std::string DataPrefix(absl::string_view key);
// The stored key of the version at `timestamp` of the key with this prefix.
std::string VersionKey(absl::string_view prefix, runtime::Timestamp timestamp);

// The prefix of KeyAfter() of the key with this prefix. All its versions and pieces lie below.
std::string PrefixAfter(absl::string_view prefix);
void MakePrefixAfter(std::string* prefix);
bool IsPrefixAfter(absl::string_view after, absl::string_view prefix);
// The inverse of PrefixAfter(); nullopt if no key directly precedes this one.
std::optional<std::string> PrefixBefore(absl::string_view prefix);

// The stored key of a piece of the version whose data key is `version`.
std::string PieceKey(absl::string_view version, uint32_t index);
// Whether the prefix of a data key is that of a piece.
bool IsPiecePrefix(absl::string_view prefix);
// The stored keys of all pieces of the same key as the piece with this prefix.
KeyRange StoredPieces(absl::string_view prefix);

// The ranges of stored keys that hold each kind of record.
KeyRange StoredFiles();  // It includes EditionKey().
KeyRange StoredChain();
KeyRange StoredApplied();
KeyRange StoredGroups();
KeyRange StoredState(GroupId group);
KeyRange StoredState(GroupId group, const KeyRange& range);
KeyRange StoredData(const KeyRange& range);
// A group's state and then its rows, in order.
std::vector<KeyRange> StoredStateAndRows(GroupId group, const KeySet& keys);

// A parsed data key. `prefix` points into the stored key and excludes the timestamp.
struct DataKeyParts {
  absl::string_view prefix;
  runtime::Timestamp timestamp;
};
absl::StatusOr<DataKeyParts> SplitDataKey(absl::string_view stored_key);
// Whether SplitDataKey() succeeds, and the timestamp that it would return.
bool IsDataKey(absl::string_view stored_key);
runtime::Timestamp TimestampOfDataKey(absl::string_view stored_key);
// The key whose versions or pieces begin with `prefix`.
absl::StatusOr<Key> KeyOfDataPrefix(absl::string_view prefix);
// For any bytes that begin like a data key. The versions of all smaller keys sort before these
// bytes, and those of all greater keys after them.
Key KeyNear(absl::string_view stored_key);
// The size of KeyOfDataPrefix(), without a copy. SplitDataKey() must have returned `prefix`.
size_t KeyBytesOfDataPrefix(absl::string_view prefix);
absl::StatusOr<GroupId> GroupOfStoredKey(absl::string_view stored_key);
// The key of a group's state entry.
absl::StatusOr<Key> KeyOfStateKey(absl::string_view stored_key);

// Appends the checksum of `stored_key` and `*value` to `*value`.
void Seal(absl::string_view stored_key, std::string* value);
// The value without its checksum; DATA_LOSS if that is wrong.
absl::StatusOr<absl::string_view> Unseal(absl::string_view stored_key, absl::string_view sealed);

// The first byte of a data key's value. The row follows it.
enum class VersionKind : uint8_t {
  kDeletion = 0,
  kRow = 1,
  kRowInPieces = 2,  // The number of pieces follows instead of the row.
  kPiece = 3,
};
struct StoredVersion {
  VersionKind kind;
  absl::string_view row;
};
absl::StatusOr<StoredVersion> UnsealVersion(absl::string_view stored_key, absl::string_view sealed);

// Marks an unfinished snapshot install or group removal.
struct InstallMark {
  uint64_t snapshot = 0;  // The snapshot's id; 0 for a removal.
  KeySet keys;
  std::string resume_token;
};

// The store's metadata for a group, besides its applied state.
struct GroupRecord {
  runtime::Timestamp horizon = runtime::Timestamp::Min();
  std::optional<InstallMark> install;
};
std::string EncodeGroupRecord(const GroupRecord& record);
absl::StatusOr<GroupRecord> DecodeGroupRecord(absl::string_view bytes);

}  // namespace storage

#endif  // STORAGE_STORE_STORED_KEY_H_

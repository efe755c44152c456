#include "storage/store/stored_key.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "runtime/base/status_macros.h"
#include "storage/coding.h"
#include "storage/crc32c.h"
#include "storage/key_encoding.h"

namespace storage {
namespace {

constexpr char kMeta = 1;
constexpr char kChain = 2;
constexpr char kApplied = 3;
constexpr char kGroup = 4;
constexpr char kState = 5;
constexpr char kData = 6;

constexpr size_t kStoredTimestampBytes = 8;
constexpr size_t kChecksumBytes = 4;
constexpr size_t kGroupBytes = 8;
// A version's prefix ends with kVersionEnd. A piece's has kPieceEnd there, its index, and
// kPieceEnd.
constexpr char kVersionEnd = 1;
constexpr char kPieceEnd = 2;
constexpr size_t kPieceSuffixBytes = 6;
// Replacing kVersionEnd with these bytes appends an escaped zero to the key.
constexpr absl::string_view kZeroAndVersionEnd("\xff\0\1", 3);

void AppendBigEndian64(uint64_t value, std::string* out) {
  for (int i = 7; i >= 0; --i) out->push_back(static_cast<char>(value >> (8 * i)));
}

uint64_t ReadBigEndian64(absl::string_view bytes) {
  uint64_t value = 0;
  for (size_t i = 0; i < 8; ++i) value = value << 8 | static_cast<uint8_t>(bytes[i]);
  return value;
}

// Flipping the sign bit makes timestamps sort as bytes; the complement puts the newest first.
void AppendStoredTimestamp(runtime::Timestamp timestamp, std::string* out) {
  const auto bits = static_cast<uint64_t>(timestamp.nanoseconds());
  AppendBigEndian64(~(bits ^ (uint64_t{1} << 63)), out);
}

std::string OfGroup(char tag, GroupId group) {
  std::string key(1, tag);
  AppendBigEndian64(group.value(), &key);
  return key;
}

KeyRange AllOf(char tag) {
  return {std::string(1, tag), std::string(1, static_cast<char>(tag + 1))};
}

absl::Status BadKey() { return absl::DataLossError("the store holds a key of no known form"); }

}  // namespace

std::string MetaKey(absl::string_view name) {
  std::string key(1, kMeta);
  key.append(name.data(), name.size());
  return key;
}

std::string EditionKey() { return MetaKey("rows"); }

std::string FileKey(uint64_t number) {
  std::string key = EditionKey();
  AppendBigEndian64(number, &key);
  return key;
}

std::string ChainKey(uint32_t position) {
  std::string key(1, kChain);
  for (int i = 3; i >= 0; --i) key.push_back(static_cast<char>(position >> (8 * i)));
  return key;
}

std::string AppliedKey(GroupId group) { return OfGroup(kApplied, group); }
std::string GroupKey(GroupId group) { return OfGroup(kGroup, group); }

std::string StateKey(GroupId group, absl::string_view key) {
  std::string stored = OfGroup(kState, group);
  stored.append(key.data(), key.size());
  return stored;
}

void AppendDataKey(absl::string_view key, runtime::Timestamp timestamp, std::string* out) {
  out->push_back(kData);
  AppendEscaped(key, out);
  AppendStoredTimestamp(timestamp, out);
}

std::string DataKey(absl::string_view key, runtime::Timestamp timestamp) {
  std::string stored;
  stored.reserve(key.size() + 16);
  AppendDataKey(key, timestamp, &stored);
  return stored;
}

std::string DataPrefix(absl::string_view key) {
  std::string prefix(1, kData);
  AppendEscaped(key, &prefix);
  return prefix;
}

std::string VersionKey(absl::string_view prefix, runtime::Timestamp timestamp) {
  std::string stored(prefix);
  AppendStoredTimestamp(timestamp, &stored);
  return stored;
}

std::string PrefixAfter(absl::string_view prefix) {
  std::string after(prefix);
  MakePrefixAfter(&after);
  return after;
}

void MakePrefixAfter(std::string* prefix) {
  prefix->pop_back();
  for (const char byte : kZeroAndVersionEnd) prefix->push_back(byte);
}

bool IsPrefixAfter(absl::string_view after, absl::string_view prefix) {
  prefix.remove_suffix(1);
  return absl::StartsWith(after, prefix) && after.substr(prefix.size()) == kZeroAndVersionEnd;
}

std::optional<std::string> PrefixBefore(absl::string_view prefix) {
  if (!absl::EndsWith(prefix, kZeroAndVersionEnd)) return std::nullopt;
  prefix.remove_suffix(kZeroAndVersionEnd.size());
  if (prefix.empty() || prefix.back() != '\0') return std::nullopt;
  return std::string(prefix) + kVersionEnd;
}

std::string PieceKey(absl::string_view version, uint32_t index) {
  const size_t prefix_bytes = version.size() - kStoredTimestampBytes;
  std::string stored(version.substr(0, prefix_bytes));
  stored.back() = kPieceEnd;
  for (int i = 3; i >= 0; --i) stored.push_back(static_cast<char>(index >> (8 * i)));
  stored.push_back(kPieceEnd);
  return stored.append(version.data() + prefix_bytes, kStoredTimestampBytes);
}

bool IsPiecePrefix(absl::string_view prefix) {
  return prefix.size() > kPieceSuffixBytes && prefix.back() == kPieceEnd &&
         prefix[prefix.size() - kPieceSuffixBytes] == kPieceEnd;
}

KeyRange StoredPieces(absl::string_view prefix) {
  return PrefixRange(prefix.substr(0, prefix.size() - kPieceSuffixBytes + 1));
}

KeyRange StoredFiles() { return PrefixRange(EditionKey()); }
KeyRange StoredChain() { return AllOf(kChain); }
KeyRange StoredApplied() { return AllOf(kApplied); }
KeyRange StoredGroups() { return AllOf(kGroup); }
KeyRange StoredState(GroupId group) { return PrefixRange(OfGroup(kState, group)); }

KeyRange StoredState(GroupId group, const KeyRange& range) {
  KeyRange stored = StoredState(group);
  stored.start = StateKey(group, range.start);
  if (!range.end.empty()) stored.end = StateKey(group, range.end);
  return stored;
}

KeyRange StoredData(const KeyRange& range) {
  KeyRange stored = AllOf(kData);
  if (!range.start.empty()) stored.start = DataPrefix(range.start);
  if (!range.end.empty()) stored.end = DataPrefix(range.end);
  return stored;
}

std::vector<KeyRange> StoredStateAndRows(GroupId group, const KeySet& keys) {
  std::vector<KeyRange> stored = {StoredState(group)};
  for (const KeyRange& range : keys) stored.push_back(StoredData(range));
  return stored;
}

absl::StatusOr<DataKeyParts> SplitDataKey(absl::string_view stored_key) {
  if (!IsDataKey(stored_key)) return BadKey();
  return DataKeyParts{stored_key.substr(0, stored_key.size() - kStoredTimestampBytes),
                      TimestampOfDataKey(stored_key)};
}

bool IsDataKey(absl::string_view stored_key) {
  return stored_key.size() >= 1 + 2 + kStoredTimestampBytes && stored_key[0] == kData;
}

runtime::Timestamp TimestampOfDataKey(absl::string_view stored_key) {
  const uint64_t stored =
      ReadBigEndian64(stored_key.substr(stored_key.size() - kStoredTimestampBytes));
  return runtime::Timestamp(static_cast<int64_t>(~stored ^ (uint64_t{1} << 63)));
}

size_t KeyBytesOfDataPrefix(absl::string_view prefix) {
  prefix.remove_suffix(IsPiecePrefix(prefix) ? kPieceSuffixBytes : 1);
  prefix.remove_prefix(1);
  // Each zero of the key has an extra byte, and the zero at the end is not the key's.
  return prefix.size() - static_cast<size_t>(std::ranges::count(prefix, '\0'));
}

absl::StatusOr<Key> KeyOfDataPrefix(absl::string_view prefix) {
  std::string of_versions;
  if (IsPiecePrefix(prefix)) {
    of_versions = std::string(prefix.substr(0, prefix.size() - kPieceSuffixBytes)) + kVersionEnd;
    prefix = of_versions;
  }
  prefix.remove_prefix(1);
  ASSIGN_OR_RETURN(Key key, TakeEscaped(&prefix));
  if (!prefix.empty()) return BadKey();
  return key;
}

Key KeyNear(absl::string_view stored_key) {
  Key key;
  for (size_t i = 1; i < stored_key.size(); ++i) {
    const char byte = stored_key[i];
    if (byte == '\0') {
      ++i;
      if (i == stored_key.size() || stored_key[i] != '\xff') break;
    }
    key.push_back(byte);
  }
  return key;
}

absl::StatusOr<GroupId> GroupOfStoredKey(absl::string_view stored_key) {
  if (stored_key.size() != 1 + kGroupBytes) return BadKey();
  return GroupId(ReadBigEndian64(stored_key.substr(1)));
}

absl::StatusOr<Key> KeyOfStateKey(absl::string_view stored_key) {
  if (stored_key.size() < 1 + kGroupBytes) return BadKey();
  return Key(stored_key.substr(1 + kGroupBytes));
}

void Seal(absl::string_view stored_key, std::string* value) {
  AppendFixed32(MaskCrc32c(ExtendCrc32c(Crc32c(stored_key), *value)), value);
}

absl::StatusOr<absl::string_view> Unseal(absl::string_view stored_key, absl::string_view sealed) {
  if (sealed.size() >= kChecksumBytes) {
    const absl::string_view value = sealed.substr(0, sealed.size() - kChecksumBytes);
    const uint32_t crc = ExtendCrc32c(Crc32c(stored_key), value);
    if (UnmaskCrc32c(ReadFixed32(sealed.data() + value.size())) == crc) return value;
  }
  return absl::DataLossError("a stored value does not match its checksum");
}

absl::StatusOr<StoredVersion> UnsealVersion(absl::string_view stored_key,
                                            absl::string_view sealed) {
  ASSIGN_OR_RETURN(const absl::string_view value, Unseal(stored_key, sealed));
  const auto kind = value.empty() ? uint8_t{0xff} : static_cast<uint8_t>(value[0]);
  const bool lacks_count = kind == static_cast<uint8_t>(VersionKind::kRowInPieces) &&
                           value.size() != 1 + sizeof(uint32_t);
  if (kind > static_cast<uint8_t>(VersionKind::kPiece) || lacks_count) {
    return absl::DataLossError("a stored version is neither a row nor a deletion");
  }
  return StoredVersion{static_cast<VersionKind>(kind), value.substr(1)};
}

std::string EncodeGroupRecord(const GroupRecord& record) {
  std::string bytes;
  AppendFixed64(static_cast<uint64_t>(record.horizon.nanoseconds()), &bytes);
  bytes.push_back(record.install.has_value() ? 1 : 0);
  if (record.install.has_value()) {
    AppendFixed64(record.install->snapshot, &bytes);
    AppendBytes(record.install->keys.span().start, &bytes);
    AppendBytes(record.install->keys.span().end, &bytes);
    AppendBytes(record.install->resume_token, &bytes);
    if (record.install->keys.size() > 1) AppendBytes(record.install->keys.EncodeInner(), &bytes);
  }
  return bytes;
}

absl::StatusOr<GroupRecord> DecodeGroupRecord(absl::string_view bytes) {
  Decoder decoder(bytes);
  GroupRecord record;
  record.horizon = runtime::Timestamp(static_cast<int64_t>(decoder.TakeFixed64()));
  if (decoder.TakeByte() != 0) {
    InstallMark& install = record.install.emplace();
    install.snapshot = decoder.TakeFixed64();
    KeyRange span{Key(decoder.TakeBytes()), Key(decoder.TakeBytes())};
    install.resume_token = std::string(decoder.TakeBytes());
    const bool several = !decoder.at_end();
    const absl::string_view inner = several ? decoder.TakeBytes() : "";
    if (several && inner.empty())
      return absl::DataLossError("the record of a group lacks its ranges");
    ASSIGN_OR_RETURN(install.keys, KeySet::Decode(std::move(span), inner));
  }
  RETURN_IF_ERROR(decoder.Finish("the record of a group"));
  return record;
}

}  // namespace storage

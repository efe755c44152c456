#include "storage/store/guards/damage.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "storage/coding.h"
#include "storage/faults.h"
#include "storage/key_encoding.h"
#include "storage/store/stored_key.h"

namespace storage {
namespace {

// Replaces a bound among the pieces of a row with one among its versions.
std::string AsVersion(std::string bound) {
  for (size_t at = bound.find('\0'); at < bound.size() - 1; at = bound.find('\0', at + 2)) {
    if (bound[at + 1] == '\xff') continue;  // An escaped zero of the key.
    if (bound[at + 1] == '\2') bound[at + 1] = '\1';
    break;
  }
  return bound;
}

// Quotes keys in the form that SQL sessions recognize in errors and replace with a table's name.
std::string QuoteRows(const KeyRange& rows) {
  std::string text = absl::StrCat("the keys from \"", absl::CHexEscape(rows.start), "\"");
  if (!rows.end.empty()) absl::StrAppend(&text, " to before \"", absl::CHexEscape(rows.end), "\"");
  return text;
}

}  // namespace

KeyRange AllStoredKeys() { return {"", "\xff"}; }

KeyRange OneStoredKey(const std::string& key) { return {key, KeyAfter(key)}; }

Damage DamageIn(const Damage& damage, const KeyRange& stored) {
  Damage found;
  for (const DamagedRange& one : damage) {
    KeyRange both{std::max(one.stored.start, stored.start), std::min(one.stored.end, stored.end)};
    if (!both.empty()) found.push_back({std::move(both), one.file});
  }
  return found;
}

Damage DamageOutside(const Damage& damage, const KeyRange& stored) {
  if (stored.empty()) return damage;
  Damage found = DamageIn(damage, {"", stored.start});
  const Damage after = DamageIn(damage, {stored.end, AllStoredKeys().end});
  found.insert(found.end(), after.begin(), after.end());
  return found;
}

KeyRange RowsIn(const KeyRange& stored) {
  const KeyRange versions{AsVersion(stored.start), AsVersion(stored.end)};
  absl::string_view start = absl::string_view(versions.start).substr(1);
  absl::string_view end = absl::string_view(versions.end).substr(1);
  KeyRange rows{TakeEscaped(&start).value_or(""), ""};
  if (const absl::StatusOr<Key> last = TakeEscaped(&end); last.ok()) {
    // If a timestamp follows, the range ends among the versions of that row.
    rows.end = end.empty() ? *last : PrefixRange(*last).end;
  }
  return rows;
}

std::optional<KeyRange> RowsOfStored(const KeyRange& stored) {
  const KeyRange data = StoredData({});
  const KeyRange both{std::max(stored.start, data.start), std::min(stored.end, data.end)};
  if (both.empty()) return std::nullopt;
  return RowsIn(both);
}

KeySet DamagedRows(const Damage& damage) {
  const KeyRange data = StoredData({});
  Damage sorted = DamageIn(damage, data);
  std::ranges::sort(sorted, {}, [](const auto& one) -> const Key& { return one.stored.start; });
  std::vector<KeyRange> ranges;
  for (const DamagedRange& one : sorted) {
    KeyRange rows{KeyNear(one.stored.start), ""};
    if (one.stored.end != data.end) {
      rows.end = KeyNear(one.stored.end);
      if (rows.end.empty() || DataPrefix(rows.end) < one.stored.end) rows.end = KeyAfter(rows.end);
    }
    if (rows.empty()) continue;
    if (ranges.empty() || (!ranges.back().end.empty() && ranges.back().end < rows.start)) {
      ranges.push_back(std::move(rows));
    } else if (!ranges.back().Contains(rows)) {
      ranges.back().end = std::move(rows.end);
    }
  }
  return KeySet::Of(std::move(ranges));
}

absl::Status CheckRows(const Damage& damage, const KeyRange& rows) {
  if (damage.empty()) return absl::OkStatus();
  const Damage found = DamageIn(damage, StoredData(rows));
  if (found.empty()) return absl::OkStatus();
  return OnlyCopyDamaged(found.front().file, QuoteRows(RowsIn(found.front().stored)));
}

absl::Status CheckAllRows(const Damage& damage, const KeySet& rows) {
  for (const KeyRange& range : rows) RETURN_IF_ERROR(CheckRows(damage, range));
  return absl::OkStatus();
}

absl::Status OnlyCopyDamaged(absl::string_view file, absl::string_view what) {
  return absl::DataLossError(absl::StrCat(kOnlyCopyPhrase, " in ", file, ": cannot read ", what));
}

std::string EncodeDamage(const Damage& damage) {
  std::string bytes;
  for (const DamagedRange& one : damage) {
    AppendBytes(one.stored.start, &bytes);
    AppendBytes(one.stored.end, &bytes);
    AppendBytes(one.file, &bytes);
  }
  return bytes;
}

absl::StatusOr<Damage> DecodeDamage(absl::string_view bytes) {
  Damage damage;
  Decoder decoder(bytes);
  while (!decoder.at_end() && !decoder.failed()) {
    DamagedRange& one = damage.emplace_back();
    one.stored.start = std::string(decoder.TakeBytes());
    one.stored.end = std::string(decoder.TakeBytes());
    one.file = std::string(decoder.TakeBytes());
  }
  RETURN_IF_ERROR(decoder.Finish("the list of damaged ranges"));
  return damage;
}

}  // namespace storage

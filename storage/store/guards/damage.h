// Damage: the key ranges that a store cannot vouch for, each with the file that was at fault.
//
// A store refuses reads in these ranges until they are mended or given up (PX-LAST-COPY).
// It is a plain value. Format: docs/formats.md, "Damage".
#ifndef STORAGE_STORE_GUARDS_DAMAGE_H_
#define STORAGE_STORE_GUARDS_DAMAGE_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "storage/key_set.h"

namespace storage {

// The name of the store's own record that holds the list.
inline constexpr char kDamageRecord[] = "damage";

struct DamagedRange {
  KeyRange stored;  // Stored keys (stored_key.h). The end is never empty.
  std::string file;
};
using Damage = std::vector<DamagedRange>;

// Every stored key, and a single one.
KeyRange AllStoredKeys();
KeyRange OneStoredKey(const std::string& key);

// The parts of `damage` that lie in `stored`.
Damage DamageIn(const Damage& damage, const KeyRange& stored);
// The parts of `damage` that lie outside `stored`.
Damage DamageOutside(const Damage& damage, const KeyRange& stored);
// Covers the rows that can have a version in `stored`, which lies within StoredData({}).
KeyRange RowsIn(const KeyRange& stored);
// The same for any stored keys. Nullopt if none of them is a data key.
std::optional<KeyRange> RowsOfStored(const KeyRange& stored);
// Exactly the rows that have a stored key in `damage`. Ranges that touch are joined.
KeySet DamagedRows(const Damage& damage);
// OK, or DATA_LOSS that names the file and the damaged keys among `rows`.
absl::Status CheckRows(const Damage& damage, const KeyRange& rows);
absl::Status CheckAllRows(const Damage& damage, const KeySet& rows);
// Returns a DATA_LOSS error saying that `what` is unreadable because of `file`. IsOnlyCopyDamaged()
// recognizes it.
absl::Status OnlyCopyDamaged(absl::string_view file, absl::string_view what);

std::string EncodeDamage(const Damage& damage);
absl::StatusOr<Damage> DecodeDamage(absl::string_view bytes);

}  // namespace storage

#endif  // STORAGE_STORE_GUARDS_DAMAGE_H_

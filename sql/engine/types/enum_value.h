// The values of enum types.
//
// Rows and indexes store a label's key. A new key fits between any two others, so neither ADD VALUE
// nor RENAME VALUE touches a row. In memory a value is its key, a zero byte and its name, so it can
// be compared and printed without its type.
#ifndef SQL_ENGINE_TYPES_ENUM_VALUE_H_
#define SQL_ENGINE_TYPES_ENUM_VALUE_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/engine/types/datum.h"
#include "sql/engine/types/type_definition.h"

namespace sql {

// Inserts a label before position `index`, which may be the number of labels. Fails with 42710 for
// a duplicate, and with 42602 for a name of more than 63 bytes.
absl::Status InsertEnumLabel(const std::string& name, size_t index, std::vector<EnumLabel>* labels);

Datum EnumValue(const EnumLabel& label);
absl::string_view EnumKeyOf(const Datum& value);
absl::string_view EnumNameOf(const Datum& value);

// Fails with 22P02 if the enum has no such label.
absl::StatusOr<Datum> EnumOfName(const Type& type, absl::string_view name);
// Fails with DATA_LOSS if the enum has no such key.
absl::StatusOr<Datum> EnumOfKey(const Type& type, absl::string_view key);

// Returns each label's pg_enum.enumsortorder. As in PostgreSQL, an added label lies halfway between
// its neighbours, or 1 beyond the only one. If a real cannot hold that, all count from 1.
std::vector<float> EnumSortOrders(const std::vector<EnumLabel>& labels);

}  // namespace sql

#endif  // SQL_ENGINE_TYPES_ENUM_VALUE_H_

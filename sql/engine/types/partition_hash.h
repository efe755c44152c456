// The hash that assigns a row to a hash partition.
//
// It equals PostgreSQL's on a little-endian machine, because a dump loads each partition directly.
// Stored rows depend on it, so it can never change. The exception to the equality is enums:
// PostgreSQL hashes the OIDs of their labels, which differ between any two databases.
#ifndef SQL_ENGINE_TYPES_PARTITION_HASH_H_
#define SQL_ENGINE_TYPES_PARTITION_HASH_H_

#include <cstdint>
#include <vector>

#include "absl/strings/string_view.h"
#include "sql/engine/types/datum.h"
#include "sql/engine/types/type.h"

namespace sql {

// The hash of PostgreSQL's hashtextextended(). With the seed 0, its low half is that of hashtext().
uint64_t HashOfBytes(absl::string_view bytes, uint64_t seed);

bool HasPartitionHash(const Type& type);

// `key` has a value for each of `types`, all of which have a hash. Equal keys have equal hashes.
uint64_t PartitionHash(const std::vector<Type>& types, const Row& key);

}  // namespace sql

#endif  // SQL_ENGINE_TYPES_PARTITION_HASH_H_

// The versions of the outside libraries that shape stored keys, as this process has them.
//
// A version is a fingerprint of what the library computes, because its version number can stay the
// same when its results change. Fingerprints are stored (docs/formats.md, "Catalog"), so their
// inputs must never change.
//
// Concurrency: any thread. The first call for a library takes some milliseconds.
#ifndef SQL_ENGINE_EXPRESSION_LIBRARY_VERSIONS_H_
#define SQL_ENGINE_EXPRESSION_LIBRARY_VERSIONS_H_

#include <cstdint>
#include <string>

#include "sql/engine/catalog/objects/table.h"

namespace sql {

// It is never 0.
uint32_t CurrentFingerprint(KeyLibrary::Kind kind, const std::string& part);

// Returns a phrase for messages: the time zone "Europe/Berlin".
std::string DescribeLibrary(const KeyLibrary& library);

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_LIBRARY_VERSIONS_H_

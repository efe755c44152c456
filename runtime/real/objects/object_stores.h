// The object stores of a real node: a directory, and a bucket of an S3-like service.
//
//   /var/backups/isochron
//   s3://bucket/path?endpoint=https://host:port&region=name&style=virtual
//
// What the address leaves out comes from the environment (bucket_address.h). No host but the
// endpoint, or the bucket's name below it, is ever contacted.
#ifndef RUNTIME_REAL_OBJECTS_OBJECT_STORES_H_
#define RUNTIME_REAL_OBJECTS_OBJECT_STORES_H_

#include <cstddef>
#include <memory>

#include "absl/status/statusor.h"
#include "runtime/world/object_store.h"

namespace real {

// No file of a backup is larger, so a reader refuses one that is.
inline constexpr size_t kObjectBytesMax = size_t{1} << 30;

absl::StatusOr<std::shared_ptr<runtime::ObjectStore>> OpenObjectStore(
    const runtime::ObjectStoreAddress& address);
// The part of OpenObjectStore() for addresses that start with "s3://".
absl::StatusOr<std::shared_ptr<runtime::ObjectStore>> OpenBucket(
    const runtime::ObjectStoreAddress& address);

}  // namespace real

#endif  // RUNTIME_REAL_OBJECTS_OBJECT_STORES_H_

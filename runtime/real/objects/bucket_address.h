// BucketAddress: where a bucket is and whose key signs the requests, from an s3:// place and the
// node's environment.
//
// Concurrency: any thread. Only CurrentKey() reads a file.
#ifndef RUNTIME_REAL_OBJECTS_BUCKET_ADDRESS_H_
#define RUNTIME_REAL_OBJECTS_BUCKET_ADDRESS_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/world/object_store.h"

namespace real {

struct AccessKey {
  std::string id;
  std::string secret;
  std::string session_token;  // Only a temporary key has one.
};

struct BucketAddress {
  // The URL to which "/" and a key are appended. It has the bucket in its host or in its path.
  std::string base_url;
  bool bucket_in_host = false;
  std::string prefix;  // It is empty or ends with a slash.
  std::string region;
  std::string authorities;  // A file of certificates that replaces the system's.
  AccessKey key;
  // If `key` is empty, it comes from this section of a file in the format of ~/.aws/credentials.
  std::string key_file;
  std::string profile;

  // Returns the key for the next request. It reads `key_file` each time, because another program
  // may replace a key before it expires.
  absl::StatusOr<AccessKey> CurrentKey() const;
};

absl::StatusOr<BucketAddress> ParseBucketAddress(const runtime::ObjectStoreAddress& address);

// Encodes all but the unreserved characters and those in `kept`, as a signature requires.
std::string PercentEncoded(absl::string_view text, absl::string_view kept = "");

}  // namespace real

#endif  // RUNTIME_REAL_OBJECTS_BUCKET_ADDRESS_H_

// What the replies of an S3-like store mean: its errors and its listings. There is no I/O here.
#ifndef RUNTIME_REAL_OBJECTS_BUCKET_REPLIES_H_
#define RUNTIME_REAL_OBJECTS_BUCKET_REPLIES_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "runtime/world/object_store.h"

namespace real {

struct BucketReply {
  int64_t status = 0;
  std::string body;
  std::string region;  // The header x-amz-bucket-region.
};

// Returns the error of a reply whose status is not 2xx, with the store's own message.
// `key_may_change` says whether a later request may be signed with a newer key.
absl::Status RefusalOf(const BucketReply& reply, bool key_may_change);

// Collects the entries of one folder from the pages of a listing. It accepts both versions of
// ListObjects, and stores that ignore the delimiter. It refuses a listing that may be incomplete.
class BucketListing {
 public:
  // `prefix` is empty or ends with a slash.
  explicit BucketListing(std::string prefix) : prefix_(std::move(prefix)) {}

  bool done() const { return done_; }
  // The query that asks for the next page, with its "?".
  std::string Query() const;
  absl::Status AddPage(const std::string& xml);
  std::vector<runtime::ListedFile> files() const;

 private:
  std::string prefix_;
  // Where the next page begins. Version 2 has a token, and version 1 a marker.
  std::string token_;
  std::string marker_;
  std::set<std::string> visited_;  // A token or marker that repeats would never end the listing.
  std::map<std::string, runtime::ListedFile> files_;
  bool done_ = false;
};

}  // namespace real

#endif  // RUNTIME_REAL_OBJECTS_BUCKET_REPLIES_H_

// ObjectStore: whole files outside the cluster, in a directory or an S3-like service.
//
// A name has the form "folder/file". A file appears whole or not at all.
//
// Errors:      NOT_FOUND for a missing file. Another try may succeed after UNAVAILABLE (the store
//              did not answer) and after ABORTED (it has asked for another try).
// Concurrency: calls block, so they go through Blocking. Any number may run at once.
#ifndef RUNTIME_OBJECT_STORE_H_
#define RUNTIME_OBJECT_STORE_H_

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace runtime {

class ObjectStore {
 public:
  virtual ~ObjectStore() = default;

  // Creates or replaces a file. After OK it is durable.
  virtual absl::Status Put(const std::string& name, absl::string_view bytes) = 0;
  virtual absl::StatusOr<std::string> Get(const std::string& name) = 0;
  // A missing file is no error. A folder ends with its last file.
  virtual absl::Status Delete(const std::string& name) = 0;
  // Returns the entries of a folder, or those at the top for "", in any order.
  virtual absl::StatusOr<std::vector<std::string>> List(const std::string& folder) = 0;
};

struct ObjectStoreAddress {
  std::string url;
  // For S3. If they are empty, the node's environment has them.
  std::string access_key_id = {};
  std::string secret_access_key = {};
  std::string session_token = {};
};

// Checks the address without I/O. Any thread may call it.
using ObjectStoreOpener =
    std::function<absl::StatusOr<std::shared_ptr<ObjectStore>>(const ObjectStoreAddress&)>;

}  // namespace runtime

#endif  // RUNTIME_OBJECT_STORE_H_

// ObjectStore: whole files outside the cluster, in a directory or an S3-like service.
//
// A name has the form "folder/file". A file appears whole or not at all.
//
// Errors:      NOT_FOUND for a missing file. Another try may succeed after UNAVAILABLE (the store
//              did not answer) and after ABORTED (it has asked for another try).
// Concurrency: calls block, so they go through Blocking. Any number may run at once.
#ifndef RUNTIME_WORLD_OBJECT_STORE_H_
#define RUNTIME_WORLD_OBJECT_STORE_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace runtime {

struct ListedFile {
  std::string name;
  std::optional<uint64_t> bytes = {};  // Some stores do not list sizes.
  // The stamp is a text that changes whenever the file is written, such as its time or its ETag.
  // It may also change for other reasons. It is empty if the store lists no such thing.
  std::string stamp = {};
};

class ObjectStore {
 public:
  virtual ~ObjectStore() = default;

  // Creates or replaces a file. After OK it is durable.
  virtual absl::Status Put(const std::string& name, absl::string_view bytes) = 0;
  virtual absl::StatusOr<std::string> Get(const std::string& name) = 0;
  // A missing file is no error. A folder ends with its last file.
  virtual absl::Status Delete(const std::string& name) = 0;
  // Returns the entries of a folder, or those at the top for "", in any order.
  virtual absl::StatusOr<std::vector<ListedFile>> ListFiles(const std::string& folder) = 0;

  // Returns only the names of those entries.
  absl::StatusOr<std::vector<std::string>> List(const std::string& folder) {
    absl::StatusOr<std::vector<ListedFile>> files = ListFiles(folder);
    if (!files.ok()) return files.status();
    std::vector<std::string> names;
    names.reserve(files->size());
    for (ListedFile& file : *files) names.push_back(std::move(file.name));
    return names;
  }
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

#endif  // RUNTIME_WORLD_OBJECT_STORE_H_

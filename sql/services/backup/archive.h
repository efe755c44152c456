// Archive: reads and writes the files of one place. It seals and checks them, and repeats a call
// that the store fails.
//
// Errors:      name the file. 58P01: it is missing. XX001: it is damaged. 58030: the store fails.
//              After a few seconds of tries, a failure that may pass makes a job run again.
// Concurrency: one loop, and one call at a time. The work runs on helper threads.
#ifndef SQL_SERVICES_BACKUP_ARCHIVE_H_
#define SQL_SERVICES_BACKUP_ARCHIVE_H_

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/tasks/task.h"
#include "runtime/world/object_store.h"
#include "runtime/world/world.h"
#include "sql/services/backup/file_format.h"

namespace sql::backup {

// Each backup is a folder. It has the first file while it is written or deleted, and the second
// once it is complete.
inline constexpr char kUnfinishedFile[] = "/UNFINISHED";
inline constexpr char kManifestFile[] = "/MANIFEST";
// An increment has this file if a later full backup found that its chain differs from the tables.
inline constexpr char kDoubtedFile[] = "/DOUBTED";

// Returns the URL without its parameters and its last slash.
std::string NameOfPlace(const pb::Place& place);
// Returns "folder/file".
std::string NameOfFile(const pb::File& file);

class Archive {
 public:
  static absl::StatusOr<Archive> Open(runtime::World* world,
                                      const runtime::ObjectStoreOpener& opener, pb::Place place);

  // The place has the encryption key of the last file that was read.
  const pb::Place& place() const { return place_; }
  // Derives a key unless there is one. `unique` differs between places.
  runtime::Task<absl::Status> EnsureKey(std::string unique);

  // From now on, a file that cannot be read for seconds has a lasting fault, if its folder can be
  // listed meanwhile. A bad sector gives the same error as a disk that will return.
  void DoubtUnreadableFiles() { doubts_ = true; }

  // Both listings are sorted by name.
  runtime::Task<absl::StatusOr<std::vector<runtime::ListedFile>>> ListFiles(std::string folder);
  runtime::Task<absl::StatusOr<std::vector<std::string>>> List(std::string folder);
  runtime::Task<absl::Status> Delete(std::string name);
  // Fails if nothing answers at the place. Any answer will do, also a refusal.
  runtime::Task<absl::Status> CheckAnswers();

  runtime::Task<absl::Status> WriteManifest(std::string name, const pb::Manifest* manifest);
  runtime::Task<absl::StatusOr<pb::Manifest>> ReadManifest(std::string name);

  // Writes a file into `file->folder()`, and sets its sizes and its hash. The hash names the file,
  // so a step that runs twice never overwrites other data.
  runtime::Task<absl::Status> WriteData(std::string plain, pb::File* file);
  runtime::Task<absl::StatusOr<std::string>> ReadData(const pb::File* file);

  // Returns the error `backup file "..." problem`.
  absl::Status Refuse(const char* state, const std::string& name, absl::string_view problem) const;

 private:
  Archive(runtime::World* world, std::shared_ptr<runtime::ObjectStore> store, pb::Place place)
      : world_(world), store_(std::move(store)), place_(std::move(place)) {}

  runtime::Task<absl::Status> Try(const char* verb, std::string name,
                                  std::function<absl::Status()> call);
  runtime::Task<absl::StatusOr<std::string>> SealOffLoop(std::string plain);
  // `hash` is the expected one, or empty.
  runtime::Task<absl::StatusOr<std::string>> Read(std::string name, std::string hash);

  runtime::World* world_;
  std::shared_ptr<runtime::ObjectStore> store_;
  pb::Place place_;
  bool doubts_ = false;
  std::map<std::string, absl::Status> unreadable_;
};

}  // namespace sql::backup

#endif  // SQL_SERVICES_BACKUP_ARCHIVE_H_

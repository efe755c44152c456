// ManifestTwins: an Env that keeps a second copy of each of LevelDB's MANIFEST files.
//
// Only the MANIFEST says which tables make up a store. Without it, a salvage can tell neither that
// a table is missing nor that one is obsolete (PX-LAST-COPY). LevelDB never reads the twin.
//
// Guarantees:  the twin holds only records that are durable in the MANIFEST. It holds all of them
//              before LevelDB deletes a file that they make obsolete.
// Cost:        one more sync for each flush and compaction.
// Concurrency: thread-safe if the wrapped Env is. That Env outlives this one.
#ifndef STORAGE_STORE_GUARDS_MANIFEST_TWINS_H_
#define STORAGE_STORE_GUARDS_MANIFEST_TWINS_H_

#include <leveldb/env.h>

#include <optional>
#include <string>

namespace storage {

// The twin of MANIFEST-000004 is TWIN-000004.
inline constexpr char kManifestPrefix[] = "MANIFEST-";
inline constexpr char kTwinPrefix[] = "TWIN-";

// The path of a MANIFEST's twin, or nullopt if `path` is another file.
std::optional<std::string> TwinOfManifest(const std::string& path);

class ManifestTwins final : public leveldb::EnvWrapper {
 public:
  explicit ManifestTwins(leveldb::Env* files) : EnvWrapper(files) {}

  leveldb::Status NewWritableFile(const std::string& path, leveldb::WritableFile** file) override;
  leveldb::Status RemoveFile(const std::string& path) override;
};

}  // namespace storage

#endif  // STORAGE_STORE_GUARDS_MANIFEST_TWINS_H_

// Fuzzes the manifests of a chain of backups, behind their hashes. The input has them one after the
// other, with bars between them. The first is the newest. Reading the chain must end, and the
// pieces of each of its spans must be adjacent.
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_split.h"
#include "runtime/base/check.h"
#include "runtime/simulated/universe.h"
#include "runtime/tasks/task_scope.h"
#include "runtime/world/object_store.h"
#include "sql/services/backup/archive.h"
#include "sql/services/backup/chain.h"
#include "sql/services/backup/file_format.h"
#include "sql/services/backup/pieces.h"
#include "tests/fuzz/fuzz_target.h"

namespace sql::backup {
namespace {

class ManifestStore final : public runtime::ObjectStore {
 public:
  absl::Status Put(const std::string& name, absl::string_view bytes) override {
    files_[name] = std::string(bytes);
    return absl::OkStatus();
  }
  absl::StatusOr<std::string> Get(const std::string& name) override {
    if (!files_.contains(name)) return absl::NotFoundError(name);
    return files_.at(name);
  }
  absl::Status Delete(const std::string& name) override { return absl::UnimplementedError(name); }
  absl::StatusOr<std::vector<runtime::ListedFile>> ListFiles(const std::string& folder) override {
    return absl::UnimplementedError(folder);
  }

 private:
  std::map<std::string, std::string> files_;
};

runtime::Task<void> ReadAndCut(Archive archive, std::string newest, bool* done) {
  const absl::StatusOr<pb::Manifest> chain = co_await ReadChain(&archive, std::move(newest));
  *done = true;
  if (!chain.ok()) co_return;
  for (const pb::Span& span : chain->spans()) {
    const std::vector<pb::Load> pieces = CutIntoPieces(span, runtime::Timestamp(7), 100);
    CHECK(!pieces.empty());
    for (size_t i = 1; i < pieces.size(); ++i) CHECK(pieces[i - 1].end() == pieces[i].start());
  }
}

struct ChainReader final : simulated::NodeProgram {
  explicit ChainReader(runtime::World* world) : scope(world->loop(0)) {}

  runtime::TaskScope scope;
};

void TryAsChain(const std::string& input) {
  std::shared_ptr<runtime::ObjectStore> store = std::make_shared<ManifestStore>();
  std::vector<std::string> names;
  for (const absl::string_view bytes : absl::StrSplit(input, '|')) {
    pb::Manifest manifest;
    if (!manifest.ParseFromString(std::string(bytes))) continue;
    names.push_back(manifest.name());
    CHECK(store->Put(manifest.name() + kManifestFile, *Seal(std::string(bytes), {})).ok());
  }
  if (names.empty()) return;
  bool done = false;
  const auto start = [&](runtime::World& world) {
    auto reader = std::make_unique<ChainReader>(&world);
    const auto open = [&store](const runtime::ObjectStoreAddress&) { return store; };
    reader->scope.Spawn(ReadAndCut(*Archive::Open(&world, open, {}), names.front(), &done));
    return reader;
  };
  simulated::Universe universe(1, {.buggify = false});
  universe.AddNode(runtime::NodeId(1), {.program = start});
  CHECK(universe.RunUntil([&done] { return done; }, std::chrono::hours(1)));
}

}  // namespace
}  // namespace sql::backup

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  sql::backup::TryAsChain(std::string(data, data + size));
  return 0;
}

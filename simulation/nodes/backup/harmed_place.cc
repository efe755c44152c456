#include "simulation/nodes/backup/harmed_place.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "runtime/simulated/simulated_executor.h"
#include "runtime/tasks/executor.h"
#include "runtime/world/object_store.h"

namespace simulation {
namespace {

constexpr char kBadSector[] = "bad sector";  // The content of a file that cannot be read.

std::string FolderOfFile(const std::string& name) { return name.substr(0, name.find('/')); }

void FlipRandomBit(runtime::Random* random, std::string* bytes) {
  (*bytes)[static_cast<size_t>(random->Uniform(0, std::ssize(*bytes) - 1))] ^= 1;
}

}  // namespace

class HarmedPlace::View final : public runtime::ObjectStore {
 public:
  View(HarmedPlace* place, Files* files) : place_(*place), files_(*files) {}

  absl::Status Put(const std::string& name, absl::string_view bytes) override {
    if (place_.faults_.full) return absl::FailedPreconditionError("No space left on device");
    files_[name] = std::string(bytes);
    if (is_shared()) place_.NoteWrite(name);
    return absl::OkStatus();
  }
  absl::StatusOr<std::string> Get(const std::string& name) override {
    if (!files_.contains(name)) return absl::NotFoundError("there is no such file");
    // In a copy, such a file is only damaged, so that no restore waits for it.
    if (is_shared() && files_.at(name) == kBadSector)
      return absl::UnavailableError("Input/output error");
    return files_.at(name);
  }
  absl::Status Delete(const std::string& name) override {
    if (place_.faults_.keeps_files) return absl::FailedPreconditionError("Permission denied");
    files_.erase(name);
    return absl::OkStatus();
  }
  // A file's stamp is the content that was last written to it.
  absl::StatusOr<std::vector<runtime::ListedFile>> ListFiles(const std::string& folder) override {
    std::vector<runtime::ListedFile> entries;
    for (const auto& [name, bytes] : files_) {
      absl::string_view rest = name;
      if (!folder.empty() && absl::ConsumePrefix(&rest, folder + "/")) {
        const bool rotten = is_shared() && place_.before_rot_.contains(name);
        entries.push_back(
            {std::string(rest), bytes.size(), rotten ? place_.before_rot_.at(name) : bytes});
      } else if (folder.empty() && (entries.empty() || entries.back().name != FolderOfFile(name))) {
        entries.push_back({FolderOfFile(name)});
      }
    }
    return entries;
  }

 private:
  bool is_shared() const { return &files_ == &place_.files_; }

  HarmedPlace& place_;
  Files& files_;
};

std::shared_ptr<runtime::ObjectStore> HarmedPlace::Open(const std::string& url) {
  if (absl::string_view backup = url; absl::ConsumePrefix(&backup, kCopies))
    return std::make_shared<View>(this, &copies_[std::string(backup)]);
  const auto& loop = static_cast<simulated::SimulatedExecutor&>(runtime::Executor::Current());
  return std::make_shared<View>(this, loop.node() == faults_.unmounted ? &stray_ : &files_);
}

void HarmedPlace::NoteWrite(const std::string& name) {
  before_rot_.erase(name);
  const std::string backup = FolderOfFile(name);
  if (copies_.contains(backup)) return;
  if (name.ends_with("/UNFINISHED") && !begun_.contains(backup)) {
    Files& begun = begun_[backup];
    for (const auto& [file, bytes] : files_)
      begun[file] = before_rot_.contains(file) ? before_rot_.at(file) : bytes;
  }
  if (!name.ends_with("/MANIFEST")) return;
  Files& copy = copies_[backup] = std::move(begun_[backup]);
  begun_.erase(backup);
  for (const auto& [file, bytes] : files_) {
    if (FolderOfFile(file) == backup) copy[file] = bytes;
  }
}

std::string HarmedPlace::DrawFile(runtime::Random* random) const {
  std::string chain;
  for (const auto& [name, bytes] : files_) {
    if (name.ends_with("-full/MANIFEST")) chain = FolderOfFile(name);
  }
  if (chain <= spared_) return "";
  std::vector<std::string> names;
  for (const auto& [name, bytes] : files_) {
    if (name > chain && files_.contains(FolderOfFile(name) + "/MANIFEST")) names.push_back(name);
  }
  return names[static_cast<size_t>(random->Uniform(0, std::ssize(names) - 1))];
}

bool HarmedPlace::DeleteBackup(runtime::Random* random) {
  const std::string folder = FolderOfFile(DrawFile(random));
  const auto is_in_it = [&folder](const auto& file) { return FolderOfFile(file.first) == folder; };
  return std::erase_if(files_, is_in_it) > 0;
}

bool HarmedPlace::DeleteFile(runtime::Random* random) { return files_.erase(DrawFile(random)) > 0; }

bool HarmedPlace::FlipBit(runtime::Random* random) {
  const auto file = files_.find(DrawFile(random));
  if (file == files_.end()) return false;
  before_rot_.erase(file->first);
  FlipRandomBit(random, &file->second);
  return true;
}

bool HarmedPlace::Rot(runtime::Random* random) {
  const auto file = files_.find(DrawFile(random));
  if (file == files_.end()) return false;
  before_rot_.insert(*file);
  FlipRandomBit(random, &file->second);
  return true;
}

bool HarmedPlace::SpoilSector(runtime::Random* random) {
  const auto file = files_.find(FolderOfFile(DrawFile(random)) + "/MANIFEST");
  if (file == files_.end()) return false;
  before_rot_.erase(file->first);
  file->second = kBadSector;
  return true;
}

void HarmedPlace::SparePresentChains() {
  for (const auto& [name, bytes] : files_) {
    if (name.ends_with("/MANIFEST")) spared_ = std::max(spared_, FolderOfFile(name));
  }
}

}  // namespace simulation

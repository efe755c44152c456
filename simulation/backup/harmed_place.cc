#include "simulation/backup/harmed_place.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <set>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "runtime/executor.h"
#include "runtime/simulated/simulated_executor.h"

namespace simulation {
namespace {

constexpr char kBadSector[] = "bad sector";  // The content of a file that cannot be read.

class ViewOfPlace final : public runtime::ObjectStore {
 public:
  ViewOfPlace(HarmedPlace::Files* files, const HarmedPlace::Faults* faults)
      : files_(*files), faults_(*faults) {}

  absl::Status Put(const std::string& name, absl::string_view bytes) override {
    if (faults_.full) return absl::FailedPreconditionError("No space left on device");
    files_[name] = std::string(bytes);
    return absl::OkStatus();
  }
  absl::StatusOr<std::string> Get(const std::string& name) override {
    if (!files_.contains(name)) return absl::NotFoundError("there is no such file");
    if (files_.at(name) == kBadSector) return absl::UnavailableError("Input/output error");
    return files_.at(name);
  }
  absl::Status Delete(const std::string& name) override {
    if (faults_.keeps_files) return absl::FailedPreconditionError("Permission denied");
    files_.erase(name);
    return absl::OkStatus();
  }
  absl::StatusOr<std::vector<std::string>> List(const std::string& folder) override {
    std::set<std::string> entries;
    for (const auto& [name, bytes] : files_) {
      absl::string_view rest = name;
      if (folder.empty() || absl::ConsumePrefix(&rest, folder + "/"))
        entries.emplace(rest.substr(0, rest.find('/')));
    }
    return std::vector(entries.begin(), entries.end());
  }

 private:
  HarmedPlace::Files& files_;
  const HarmedPlace::Faults& faults_;
};

std::string FolderOfFile(const std::string& name) { return name.substr(0, name.find('/')); }

}  // namespace

std::shared_ptr<runtime::ObjectStore> HarmedPlace::Open() {
  const auto& loop = static_cast<simulated::SimulatedExecutor&>(runtime::Executor::Current());
  return std::make_shared<ViewOfPlace>(loop.node() == faults_.unmounted ? &stray_ : &files_,
                                       &faults_);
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
  file->second[static_cast<size_t>(random->Uniform(0, std::ssize(file->second) - 1))] ^= 1;
  return true;
}

bool HarmedPlace::SpoilSector(runtime::Random* random) {
  const auto file = files_.find(FolderOfFile(DrawFile(random)) + "/MANIFEST");
  if (file == files_.end()) return false;
  file->second = kBadSector;
  return true;
}

void HarmedPlace::SparePresentChains() {
  for (const auto& [name, bytes] : files_) {
    if (name.ends_with("/MANIFEST")) spared_ = std::max(spared_, FolderOfFile(name));
  }
}

}  // namespace simulation

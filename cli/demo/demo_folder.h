// DemoFolder: the data directory of `isochron demo`, which holds a folder for each node.
//
// It also keeps the regions or zones of the last start, in the file demo.toml.
#ifndef CLI_DEMO_DEMO_FOLDER_H_
#define CLI_DEMO_DEMO_FOLDER_H_

#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cli/config_file.h"
#include "runtime/real/real_world.h"
#include "server/local_cluster.h"

namespace cli {

class DemoFolder {
 public:
  // Fails if a node is running in the folder. The folder need not exist, and is not created.
  static absl::StatusOr<std::unique_ptr<DemoFolder>> Open(const std::string& path);

  // Whether the folder held a cluster when it was opened.
  bool had_cluster() const { return had_cluster_; }
  std::string layout_path() const;

  // Returns the stored values of --regions, --round-trips and --zones.
  absl::StatusOr<std::vector<ConfigSetting>> ReadLayout() const;
  absl::Status SaveLayout(const server::LocalClusterOptions& options) const;

 private:
  DemoFolder() = default;

  std::string path_;
  std::unique_ptr<real::RealWorld> world_;
  bool had_cluster_ = false;
};

}  // namespace cli

#endif  // CLI_DEMO_DEMO_FOLDER_H_

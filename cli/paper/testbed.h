// Testbed: a cluster of processes for one experiment, with one table:
//
//   t (id int PRIMARY KEY, value text)
//
// Every node has a replica of every shard. Shard s holds the ids from s * `rows_per_shard`. The
// destructor kills the processes and removes their data. Nodes are indexed from 0.
#ifndef CLI_PAPER_TESTBED_H_
#define CLI_PAPER_TESTBED_H_

#include <chrono>
#include <cstddef>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cli/client/sql_client.h"
#include "cli/demo/supervisor.h"
#include "cli/paper/client_load.h"
#include "runtime/base/geography.h"

namespace cli {

// The usual clock uncertainty in the paper.
inline constexpr runtime::Duration kPaperEpsilon = std::chrono::milliseconds(4);

struct TestbedOptions {
  std::string folder;  // It exists, and gets a temporary folder with the data.
  int nodes = 3;
  runtime::Geography geography = {};  // Without regions, the zones are a, b, c and so on.
  runtime::Duration epsilon = kPaperEpsilon;
  size_t shards = 2;
  size_t rows_per_shard = 10;
  size_t value_bytes = 32;  // A multiple of 32.
  std::string leader_zone = {};
};

class Testbed {
 public:
  // Returns once the table is loaded and its leaders are in place.
  static absl::StatusOr<std::unique_ptr<Testbed>> Start(TestbedOptions options);
  ~Testbed();
  Testbed(const Testbed&) = delete;
  Testbed& operator=(const Testbed&) = delete;

  const std::vector<std::string>& addresses() const { return addresses_; }
  // Runs SQL on the last node.
  absl::StatusOr<ResultTable> Ask(const std::string& text) { return client_->Ask(text); }

  // Requests for one row. Consecutive numbers give scattered rows.
  ClientLoad::Request Read(size_t number) const;
  ClientLoad::Request Write(size_t number) const;
  // One statement that writes a row in each of the first `shards` shards.
  ClientLoad::Request WriteAcross(size_t shards, size_t number) const;

  void Signal(size_t node, int signal);
  // The processor time that each node has used, in seconds.
  std::vector<double> ProcessorSeconds();

 private:
  explicit Testbed(TestbedOptions options) : options_(std::move(options)) {}

  absl::Status StartNodes();
  absl::Status LoadTable();
  // Repeats a query until it returns true.
  absl::Status Await(const std::string& query, const char* what);
  size_t rows() const { return options_.shards * options_.rows_per_shard; }

  const TestbedOptions options_;
  std::string data_;
  std::unique_ptr<Supervisor> supervisor_;
  std::vector<std::string> addresses_;
  std::unique_ptr<SqlClient> client_;
};

}  // namespace cli

#endif  // CLI_PAPER_TESTBED_H_

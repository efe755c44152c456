#include "tests/server/node_sql.h"

#include <gtest/gtest.h>

#include <chrono>
#include <optional>
#include <utility>

#include "sql/engine/session/session.h"
#include "tests/server/simulated_node.h"

namespace server {

using runtime::NodeId;
using runtime::Task;
using simulated::Universe;

namespace {

// Collects the first column of each result row as text.
class Lines final : public sql::ResultSink {
 public:
  Task<absl::Status> Columns(sql::ResultColumns) override { return Done(); }
  Task<absl::Status> Rows(std::vector<sql::Row> rows) override {
    for (const sql::Row& row : rows) lines.push_back(row[0].text());
    co_return absl::OkStatus();
  }
  Task<absl::Status> Complete(std::string) override { return Done(); }
  Task<absl::Status> BeginCopyIn(CopyFormat) override { return Done(); }
  Task<absl::StatusOr<std::optional<std::string>>> CopyData() override { co_return std::nullopt; }
  Task<absl::Status> BeginCopyOut(CopyFormat) override { return Done(); }
  Task<absl::Status> PutCopyData(std::string) override { return Done(); }
  Task<absl::Status> EndCopyOut() override { return Done(); }

  std::vector<std::string> lines;

 private:
  static Task<absl::Status> Done() { co_return absl::OkStatus(); }
};

Task<void> RunInSession(Node* node, std::string text, std::vector<std::string>* lines,
                        size_t* done) {
  {
    sql::Session session(&node->front().database(), {});
    Lines sink;
    const absl::Status ran = co_await session.Run(std::move(text), &sink);
    if (!ran.ok()) sink.lines = {std::string(ran.message())};
    lines->insert(lines->end(), sink.lines.begin(), sink.lines.end());
  }
  ++*done;
}

}  // namespace

std::vector<std::string> RunSql(Universe* universe, NodeId node, std::string text) {
  return RunSqlAtOnce(universe, node, {std::move(text)});
}

std::vector<std::string> RunSqlAtOnce(Universe* universe, NodeId node,
                                      const std::vector<std::string>& texts) {
  std::vector<std::string> lines;
  size_t done = 0;
  SimulatedNode* const program = FindNode(universe, node);
  for (const std::string& text : texts)
    program->Spawn(RunInSession(program->node(), text, &lines, &done));
  EXPECT_TRUE(universe->RunUntil([&] { return done == texts.size(); }, std::chrono::seconds(120)));
  return lines;
}

}  // namespace server

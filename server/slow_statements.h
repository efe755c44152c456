// SlowStatements: a node's most recent slow statements, the rows of isochron.slow_statements.
//
// Place:       one per node, on loop 0. Only the function that Recorder() returns runs elsewhere.
#ifndef SERVER_SLOW_STATEMENTS_H_
#define SERVER_SLOW_STATEMENTS_H_

#include <deque>
#include <functional>
#include <memory>
#include <vector>

#include "runtime/world/world.h"
#include "sql/engine/session/database.h"
#include "sql/engine/types/datum.h"

namespace server {

class SlowStatements {
 public:
  explicit SlowStatements(runtime::World* world) : world_(*world) {}

  // Returns the value for DatabaseOptions::on_slow_statement. It may outlive this object.
  std::function<void(sql::SlowStatement)> Recorder();
  std::vector<sql::Row> Rows() const;

 private:
  using Ring = std::deque<sql::SlowStatement>;

  runtime::World& world_;
  const std::shared_ptr<Ring> ring_ = std::make_shared<Ring>();
};

}  // namespace server

#endif  // SERVER_SLOW_STATEMENTS_H_

// LogicStory: runs a file of statements and expected results (tests/sql/logic) and prints it again
// with the actual results. The test passes if both texts are equal.
//
//   session ada [at NODE]       switches to this session; the first session is called "main"
//   statement ok                runs the statement on the next lines, up to an empty line
//   statement count 2           also checks the row count in the command tag
//   statement error 23505 duplicate key value violates unique constraint "t_pkey"
//   query                       expects the rows after "----", with values joined by "|"
//   query rowsort               sorts the rows before comparing them
//   copy 2                      runs COPY FROM STDIN with the data after "----"
//   begin ok                    starts a statement that may block, and does not wait for it
//   await ok                    waits for the statement that the current session has started
//   begin waiting               also checks that the statement does block
//   await rows                  also expects its rows after "----"
//   let name                    saves a query's value, which later lines use as "${name}"
//   sleep 100ms
//
// Lines that begin with # are comments.
#ifndef TESTS_SQL_SESSION_LOGIC_STORY_H_
#define TESTS_SQL_SESSION_LOGIC_STORY_H_

#include <istream>
#include <map>
#include <string>
#include <vector>

#include "tests/sql/session/sql_cluster.h"

namespace sql {

class LogicStory {
 public:
  explicit LogicStory(SqlCluster* cluster) : cluster_(*cluster) {}

  std::string Retell(std::istream& file);
  int statements() const { return statements_; }

 private:
  struct Block {
    std::string command;             // The block's first line.
    std::vector<std::string> lines;  // The statement.
    std::vector<std::string> expected;
    bool answered = false;  // The block contains "----".
  };

  // Runs the block and returns its text with the actual results.
  std::string Play(const Block& block);
  std::string Answer(const Block& block, const std::string& verb, bool sorted);
  std::string Outcome(const std::string& expected) const;
  std::string Filled(std::string text) const;

  SqlCluster& cluster_;
  std::string session_ = "main";
  std::map<std::string, std::string> kept_;
  int statements_ = 0;
};

}  // namespace sql

#endif  // TESTS_SQL_SESSION_LOGIC_STORY_H_

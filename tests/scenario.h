// Scenario files for data-driven tests. Each block has commands, "----", the expected output and an
// empty line. Lines that begin with # are comments.
#ifndef TESTS_SCENARIO_H_
#define TESTS_SCENARIO_H_

#include <functional>
#include <istream>
#include <sstream>
#include <string>
#include <vector>

namespace tests {

// Runs each command through `carry_out`, which returns whole lines. Returns the file's text with
// the actual output in place of the expected output. Trailing commands without "----" are not run
// and add an error line, so that the comparison fails.
inline std::string RetellScenario(std::istream& file,
                                  const std::function<std::string(const std::string&)>& carry_out) {
  std::ostringstream told;
  std::vector<std::string> commands;
  bool answering = false;
  for (std::string line; std::getline(file, line);) {
    if (answering) {
      answering = !line.empty();
      if (!answering) told << '\n';
      continue;
    }
    told << line << '\n';
    if (line == "----") {
      for (const std::string& command : commands) told << carry_out(command);
      commands.clear();
      answering = true;
    } else if (!line.empty() && line[0] != '#') {
      commands.push_back(line);
    }
  }
  for (const std::string& command : commands) told << "without ----: " << command << '\n';
  return told.str();
}

}  // namespace tests

#endif  // TESTS_SCENARIO_H_

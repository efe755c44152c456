// Golden-file tests: each file holds commands and their expected output.
#ifndef TESTS_TOLD_FILE_H_
#define TESTS_TOLD_FILE_H_

#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <functional>
#include <istream>
#include <sstream>
#include <string>

namespace tests {

// Expects `retell` to reproduce the content of the file at `path`. If ISOCHRON_REWRITE is set,
// overwrites the file with the actual output instead; review the diff afterwards.
inline void TellAgain(const std::string& path,
                      const std::function<std::string(std::istream&)>& retell) {
  std::ifstream file(path);
  ASSERT_TRUE(file) << path;
  std::stringstream before;
  before << file.rdbuf();
  const std::string now = retell(before);
  if (std::getenv("ISOCHRON_REWRITE") != nullptr) {
    std::ofstream(path) << now;
  } else {
    EXPECT_EQ(now, before.str()) << "ISOCHRON_REWRITE=1 writes it anew";
  }
}

}  // namespace tests

#endif  // TESTS_TOLD_FILE_H_

#include "runtime/base/check.h"

#include <boost/throw_exception.hpp>
#include <cstdio>
#include <cstdlib>
#include <exception>

namespace runtime::internal {

CheckFailure::CheckFailure(const char* file, int line, const char* condition) {
  stream_ << file << ':' << line << ": CHECK failed: " << condition << ' ';
}

CheckFailure::~CheckFailure() {
  std::fprintf(stderr, "%s\n", stream_.str().c_str());
  std::fflush(stderr);
  std::abort();
}

}  // namespace runtime::internal

// Boost calls these instead of throwing, because the code is compiled without exceptions.
namespace boost {

void throw_exception(const std::exception& error) {
  CHECK(false) << "a library raised: " << error.what();
  std::abort();
}

void throw_exception(const std::exception& error, const source_location& /*where*/) {
  throw_exception(error);
}

}  // namespace boost

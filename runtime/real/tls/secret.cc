#include "runtime/real/tls/secret.h"

#include <sys/random.h>

#include "runtime/base/check.h"

namespace real {

std::string MakeSecret() {
  std::string secret(32, '\0');
  // Once the kernel's entropy pool is initialised, a request this small is never cut short.
  CHECK_EQ(getrandom(secret.data(), secret.size(), 0), static_cast<ssize_t>(secret.size()));
  return secret;
}

}  // namespace real

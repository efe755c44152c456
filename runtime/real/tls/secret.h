// MakeSecret: returns 32 cryptographically random bytes from the operating system. Never use
// World::random() for secrets.
#ifndef RUNTIME_REAL_TLS_SECRET_H_
#define RUNTIME_REAL_TLS_SECRET_H_

#include <string>

namespace real {

std::string MakeSecret();

}  // namespace real

#endif  // RUNTIME_REAL_TLS_SECRET_H_

// Notices: informational messages that a client receives along with a statement's result.
#ifndef SQL_SCHEMA_NOTICES_H_
#define SQL_SCHEMA_NOTICES_H_

#include <string>
#include <utility>
#include <vector>

#include "sql/types/error.h"

namespace sql {

using Notices = std::vector<ErrorReport>;

inline void AddNotice(Notices* notices, std::string message, std::string sqlstate = "00000") {
  notices->push_back({.sqlstate = std::move(sqlstate), .message = std::move(message)});
}

}  // namespace sql

#endif  // SQL_SCHEMA_NOTICES_H_

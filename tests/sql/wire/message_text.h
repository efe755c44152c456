// A text notation for protocol messages: encodes client messages and prints server messages.
//
//   Query select 1
//   Parse "s" "select $1" 23
//   Bind "" "s" text 5 null ; results binary
//   Describe statement "s" | Execute "" 10 | Sync          (several in one write)
//
// A word may be quoted. The escapes \n, \t, \0 and \xff work as in C++.
#ifndef TESTS_SQL_WIRE_MESSAGE_TEXT_H_
#define TESTS_SQL_WIRE_MESSAGE_TEXT_H_

#include <string>

#include "absl/strings/string_view.h"

namespace sql::wire {

// Encodes the messages on one line. CHECKs that the line is well formed.
std::string ClientBytes(absl::string_view line);

// Returns one line per message. Bytes that do not form a message are printed escaped.
std::string DescribeServerBytes(absl::string_view bytes);

}  // namespace sql::wire

#endif  // TESTS_SQL_WIRE_MESSAGE_TEXT_H_

// JsonText: writes an nlohmann::json value as text.
//
// A byte that is not UTF-8 becomes U+FFFD. By default the library throws, which ends the process.
#ifndef RUNTIME_BASE_JSON_TEXT_H_
#define RUNTIME_BASE_JSON_TEXT_H_

#include <string>

namespace runtime {

// Without `indent`, the text is one line.
template <typename Json>
std::string JsonText(const Json& value, int indent = -1) {
  return value.dump(indent, ' ', /*ensure_ascii=*/false, Json::error_handler_t::replace);
}

}  // namespace runtime

#endif  // RUNTIME_BASE_JSON_TEXT_H_

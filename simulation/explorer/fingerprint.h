// Fingerprint: a 128-bit hash of an object's whole state, by which a search recognizes a state.
//
// The compiler lists the members, private ones too, so a member that a kernel gains is never
// forgotten. Pointers are followed, and must not form a cycle. No address enters the hash.
#ifndef SIMULATION_EXPLORER_FINGERPRINT_H_
#define SIMULATION_EXPLORER_FINGERPRINT_H_

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <ranges>
#include <span>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>

#include "absl/numeric/int128.h"
#include "runtime/base/check.h"

namespace simulation::explorer {

using Fingerprint = absl::uint128;

class Fingerprinter {
 public:
  // Members with the `ignored` names are left out, at any depth.
  explicit Fingerprinter(std::span<const std::string_view> ignored = {}) : ignored_(ignored) {}

  template <typename... Parts>
  Fingerprint Of(const Parts&... parts) {
    (Add(parts), ...);
    return hash_;
  }

 private:
  template <typename T>
  void Add(const T& value) {
    if constexpr (std::is_integral_v<T> || std::is_enum_v<T>) {
      hash_ = (hash_ + static_cast<uint64_t>(value) + 1) *
              absl::MakeUint128(0x9e3779b97f4a7c15, 0xf39cc0605cedc835);
      hash_ ^= hash_ >> 67;
    } else if constexpr (std::ranges::range<T>) {
      Add(std::ranges::size(value));
      for (const auto& element : value) Add(element);
    } else if constexpr ((std::input_iterator<T> && !std::is_pointer_v<T>) ||
                         requires { value.mapped(); }) {
      CHECK(false) << "an iterator or a node of a map has no fingerprint, and must be ignored";
    } else if constexpr (requires { *value; }) {
      Add(static_cast<bool>(value));
      if (value) Add(*value);
    } else if constexpr (requires { value.valueless_by_exception(); }) {
      Add(value.index());
      std::visit([this](const auto& held) { this->Add(held); }, value);
    } else {
      __builtin_dump_struct(&value, *this);
    }
  }

  // The builtin calls these like printf. A member comes by value or by address. A member that is an
  // aggregate comes without a value, followed by its own members and a closing brace.
  template <typename T>
  void operator()(const char* /*format*/, const char* /*indent*/, const char* /*type*/,
                  std::string_view name, T value) {
    if (muted_.empty() && !Ignores(name)) Add(value);
  }
  void operator()(const char* /*format*/, std::string_view indent, const char* /*type*/,
                  std::string_view name) {
    if (muted_.empty() && Ignores(name)) muted_ = indent;
  }
  void operator()(std::string_view format, std::string_view indent = {},
                  const char* /*base*/ = nullptr) {
    if (indent == muted_ && format.ends_with("}\n")) muted_ = {};
  }

  bool Ignores(std::string_view name) const {
    return std::ranges::find(ignored_, name) != ignored_.end();
  }

  const std::span<const std::string_view> ignored_;
  std::string_view muted_;  // The indentation of the ignored aggregate that is being passed.
  Fingerprint hash_ = 0;
};

}  // namespace simulation::explorer

#endif  // SIMULATION_EXPLORER_FINGERPRINT_H_

#include "txn/gateway/shortcuts.h"

#include <algorithm>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/str_split.h"

namespace txn {

std::optional<ShortcutSet> ShortcutSet::Parse(std::string_view names) {
  ShortcutSet set;
  const std::string list(names);
  for (const absl::string_view part : absl::StrSplit(list, ',', absl::SkipWhitespace())) {
    const std::string name = absl::AsciiStrToLower(absl::StripAsciiWhitespace(part));
    const auto* const found = std::ranges::find(kShortcutNames, name);
    if (name == "all") {
      set = All();
    } else if (found != kShortcutNames.end()) {
      set.Add(static_cast<Shortcut>(found - kShortcutNames.begin()));
    } else {
      return std::nullopt;
    }
  }
  return set;
}

}  // namespace txn

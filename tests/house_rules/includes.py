"""A header must include the library headers that it uses.

Each header is also compiled on its own, but with the common library headers precompiled
(cmake/Precompiled.cmake), which hides a missing include of one of those. This rule detects it.
"""

import re
from typing import Dict, Iterator, Set

from source import Source, Violation

# Maps names in std:: to the headers that declare them. Any one of the headers is enough.
_STANDARD = {
    "any_of all_of none_of sort lower_bound upper_bound find_if min max": "algorithm",
    "array": "array",
    "atomic atomic_bool": "atomic",
    "byte size_t ptrdiff_t nullptr_t": "cstddef cstdint string vector memory",
    "chrono": "chrono",
    "coroutine_handle suspend_always suspend_never": "coroutine",
    "deque": "deque",
    "function hash reference_wrapper": "functional",
    "initializer_list": "initializer_list string vector map set",
    "map multimap": "map",
    "numeric_limits": "limits",
    "optional nullopt nullopt_t make_optional": "optional",
    "ostream": "ostream iosfwd sstream iostream",
    "set multiset": "set",
    "shared_ptr unique_ptr weak_ptr enable_shared_from_this make_shared make_unique": "memory",
    "span": "span",
    "ostringstream istringstream stringstream": "sstream",
    "string to_string": "string",
    "strong_ordering partial_ordering": "compare string vector map",
    "tuple tie make_tuple": "tuple map",
    "variant visit get_if holds_alternative monostate": "variant",
    "vector": "vector",
}
_LIBRARIES = {
    r"absl::(?:Status\b(?!Or|Code)|OkStatus\b)": "absl/status/status.h absl/status/statusor.h",
    r"absl::StatusOr\b": "absl/status/statusor.h",
    r"absl::StrCat\b|absl::StrAppend\b": "absl/strings/str_cat.h",
    r"absl::StrFormat\b": "absl/strings/str_format.h",
    r"absl::StrJoin\b": "absl/strings/str_join.h",
    r"absl::string_view\b": (
        "absl/strings/string_view.h absl/strings/str_cat.h absl/status/status.h"
        " absl/status/statusor.h"
    ),
    r"absl::AnyInvocable\b": "absl/functional/any_invocable.h",
    r"\bCLI::(?!App\b)": "CLI/CLI.hpp",  # Headers declare CLI::App themselves.
    r"\bnlohmann::": "nlohmann/json.hpp nlohmann/json_fwd.hpp",
    r"boost::intrusive::list\b": "boost/intrusive/list.hpp",
    r"\bu?int(?:8|16|32|64)_t\b": "cstdint string vector chrono",
}
_PATTERNS = {
    **{
        rf"std::(?:{'|'.join(names.split())})\b": set(headers.split())
        for names, headers in _STANDARD.items()
    },
    **{pattern: set(headers.split()) for pattern, headers in _LIBRARIES.items()},
}
_NEEDS = {re.compile(pattern): headers for pattern, headers in _PATTERNS.items()}


def _brought(path: str, sources: Dict[str, Source], known: Dict[str, Set[str]]) -> Set[str]:
    """Returns a project header's includes, both direct and through other project headers."""
    if path not in known:
        known[path] = set()
        for include in sources[path].includes:
            known[path].add(include.path)
            if include.path in sources:
                known[path] |= _brought(include.path, sources, known)
    return known[path]


def check_headers(sources: Dict[str, Source]) -> Iterator[Violation]:
    known: Dict[str, Set[str]] = {}
    for path, source in sources.items():
        if not path.endswith(".h"):
            continue
        brought = _brought(path, sources, known)
        if any(header.endswith(".pb.h") for header in brought):
            continue  # Generated protobuf headers include nearly all of these headers.
        for pattern, headers in _NEEDS.items():
            used = pattern.search(source.code)
            if used is not None and not headers & brought:
                yield Violation(
                    path,
                    source.line_of(used.start()),
                    "missing-include",
                    f"{used.group()} is used, and <{sorted(headers)[0]}> is not included",
                )


def check_features(sources: Dict[str, Source]) -> Iterator[Violation]:
    """The user of a feature includes the header that declares it. The list of all is such a user,
    and names every feature."""
    homes = {name: path for path, source in sources.items() if path.endswith("/features.h")
             for name in re.findall(r"constexpr Feature (k\w+)", source.code)}
    for path, source in sources.items():
        included = {include.path for include in source.includes}
        used = {use[1]: use.start() for use in re.finditer(r"\bfeature::(k\w+)", source.code)}
        for name, home in homes.items() if used else ():
            if name in used and home not in included:
                yield Violation(path, source.line_of(used[name]), "features",
                                f"{name} is used, and {home} is not included.")
            elif name not in used and path.endswith("/feature_list.cc"):
                yield Violation(path, 1, "features", f"the list lacks {name} of {home}.")

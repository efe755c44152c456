// Tests that LogCache stays within its memory.
#include "storage/log/log_cache.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace storage {
namespace {

TEST(LogCache, CountsTheUnusedCapacityOfItsPayloads) {
  constexpr size_t kLimit = 100'000;
  LogCache cache(kLimit);
  std::vector<std::weak_ptr<const std::string>> added;
  for (uint32_t i = 0; i < 200; ++i) {
    auto payload = std::make_shared<std::string>(1000, 'x');
    payload->reserve(2000);
    added.push_back(payload);
    cache.Add({.segment = 1, .payload_offset = i * 1000}, std::move(payload));
  }
  size_t held = 0;
  for (const auto& one : added) {
    if (const auto payload = one.lock()) held += payload->capacity();
  }
  EXPECT_LE(held, kLimit);
  EXPECT_GT(held, kLimit * 9 / 10);
  EXPECT_EQ(cache.Find({.segment = 1, .offset = 199'001, .size = 2}), "xx");
}

}  // namespace
}  // namespace storage

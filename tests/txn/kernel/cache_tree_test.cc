// The tree of the row cache: random walks against a std::map, with enough keys for three levels.
#include "txn/kernel/cache_tree.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <iterator>
#include <map>
#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "runtime/base/random.h"
#include "tests/walk_seeds.h"

namespace txn {
namespace {

class TreeWalk {
 public:
  explicit TreeWalk(uint64_t seed) : random_(seed) {}
  ~TreeWalk() {
    for (const auto& [key, stored] : model_) tree_.Erase(&stored->entry);
  }

  // Grows the tree, and then empties it. Returns what was wrong, or "".
  std::string Run() {
    constexpr size_t kKeys = 1200;
    for (bool grows = true; grows || !model_.empty(); grows = grows && model_.size() < kKeys) {
      if (random_.Chance(grows ? 0.9 : 0.1)) {
        Put(SomeKey());
      } else if (!model_.empty()) {
        Erase(SomeKey());
      }
      if (!FindsTheSame(SomeKey())) return absl::StrCat("a search fails at size ", model_.size());
      if (bytes_ > 100 * model_.size()) return "the nodes are too empty";
    }
    return tree_.empty() ? "" : "a node is left";
  }

 private:
  struct Stored {
    CacheEntry entry;
    char key[64];
  };
  using Model = std::map<std::string, std::unique_ptr<Stored>>;

  // Like the keys of tables, these share long prefixes, and differ after runs of zeros.
  std::string SomeKey() {
    std::string key;
    for (int64_t part = random_.Uniform(0, 5); part > 0; --part) {
      key.append(random_.Chance(0.5) ? 0 : 9, '\0');
      key.push_back(static_cast<char>(85 * random_.Uniform(0, 3)));
    }
    return key;
  }

  void Put(const std::string& key) {
    auto stored = std::make_unique<Stored>();
    stored->entry.key_size = static_cast<uint16_t>(key.size());
    std::ranges::copy(key, stored->key);
    std::unique_ptr<Stored>& old = model_[key];
    if (old == nullptr) {
      tree_.Insert(&stored->entry);
    } else {
      tree_.Replace(&old->entry, &stored->entry);
    }
    old = std::move(stored);
  }

  void Erase(const std::string& near) {
    auto place = model_.lower_bound(near);
    if (place == model_.end()) --place;
    tree_.Erase(&place->second->entry);
    model_.erase(place);
  }

  const CacheEntry* At(const Model::iterator& place) const {
    return place == model_.end() ? nullptr : &place->second->entry;
  }
  const CacheEntry* Before(const Model::iterator& place) const {
    return place == model_.begin() ? nullptr : At(std::prev(place));
  }
  bool FindsTheSame(const std::string& key) {
    const auto from = model_.lower_bound(key);
    const auto after = model_.upper_bound(key);
    return tree_.AtOrAfter(key) == At(from) && tree_.AtOrBefore(key) == Before(after) &&
           tree_.Find(key) == At(model_.find(key)) && tree_.Previous(At(from)) == Before(from) &&
           tree_.Next(Before(after)) == At(after);
  }

  runtime::Random random_;
  size_t bytes_ = 0;
  CacheTree tree_{&bytes_};
  Model model_;
};

TEST(CacheTreeWalk, FindsWhatAMapFinds) {
  tests::WalkSeeds(5, [](uint64_t seed) { return TreeWalk(seed).Run(); });
}

}  // namespace
}  // namespace txn

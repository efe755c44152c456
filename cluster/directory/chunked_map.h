// ChunkedMap: a sorted map whose copies share their memory until they differ.
//
// The entries lie in sorted chunks. A copy costs one pointer per chunk, and the first change of a
// shared chunk copies that chunk. It reads like a std::map, but any change invalidates iterators
// and references.
//
// Concurrency: a map that is being changed belongs to one thread, which also makes its copies. Any
//              threads may read and copy such a copy, as long as none changes it.
#ifndef CLUSTER_DIRECTORY_CHUNKED_MAP_H_
#define CLUSTER_DIRECTORY_CHUNKED_MAP_H_

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <memory>
#include <utility>
#include <vector>

#include "runtime/base/check.h"

namespace cluster {

template <typename Key, typename Value>
class ChunkedMap {
 public:
  using value_type = std::pair<Key, Value>;

  class Iterator {
   public:
    using iterator_category = std::bidirectional_iterator_tag;
    using value_type = ChunkedMap::value_type;
    using difference_type = std::ptrdiff_t;
    using pointer = const value_type*;
    using reference = const value_type&;

    Iterator() = default;

    reference operator*() const { return map_->Read(chunk_)[place_]; }
    pointer operator->() const { return &**this; }
    Iterator& operator++() { return *this = Iterator(map_, chunk_, place_ + 1); }
    Iterator& operator--() {
      if (place_ == 0) place_ = map_->Read(--chunk_).size();
      --place_;
      return *this;
    }
    Iterator operator++(int) { return std::exchange(*this, std::next(*this)); }
    Iterator operator--(int) { return std::exchange(*this, std::prev(*this)); }
    friend bool operator==(const Iterator&, const Iterator&) = default;

   private:
    friend ChunkedMap;

    // The end of a chunk stands for the start of the next.
    Iterator(const ChunkedMap* map, size_t chunk, size_t place)
        : map_(map), chunk_(chunk), place_(place) {
      if (chunk_ == map_->chunks_.size() || place_ < map_->Read(chunk_).size()) return;
      ++chunk_;
      place_ = 0;
    }

    const ChunkedMap* map_ = nullptr;
    size_t chunk_ = 0;
    size_t place_ = 0;
  };
  using const_iterator = Iterator;

  ChunkedMap() = default;
  ChunkedMap(const ChunkedMap& other) : size_(other.size_) {
    chunks_.reserve(other.chunks_.size());
    for (const Chunk& chunk : other.chunks_) {
      if (!chunk.shared) chunk.shared = true;  // Copying a copy must write nothing.
      chunks_.push_back(chunk);
    }
  }
  ChunkedMap(ChunkedMap&& other) noexcept
      : chunks_(std::move(other.chunks_)), size_(std::exchange(other.size_, 0)) {}
  ChunkedMap& operator=(ChunkedMap other) noexcept {
    chunks_ = std::move(other.chunks_);
    size_ = other.size_;
    return *this;
  }

  size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }
  Iterator begin() const { return {this, 0, 0}; }
  Iterator end() const { return {this, chunks_.size(), 0}; }
  std::reverse_iterator<Iterator> rbegin() const { return std::reverse_iterator(end()); }

  Iterator lower_bound(const Key& key) const {
    const auto chunk = std::partition_point(chunks_.begin(), chunks_.end(), [&](const Chunk& one) {
      return one.entries->back().first < key;
    });
    if (chunk == chunks_.end()) return end();
    const Entries& entries = *chunk->entries;
    const auto entry = std::partition_point(entries.begin(), entries.end(),
                                            [&](const value_type& one) { return one.first < key; });
    return {this, static_cast<size_t>(chunk - chunks_.begin()),
            static_cast<size_t>(entry - entries.begin())};
  }
  Iterator find(const Key& key) const {
    const Iterator found = lower_bound(key);
    return found != end() && found->first == key ? found : end();
  }
  bool contains(const Key& key) const { return find(key) != end(); }
  // CHECKs that the key exists.
  const Value& at(const Key& key) const {
    const Iterator found = find(key);
    CHECK(found != end());
    return found->second;
  }

  // Adds the entry, or replaces its value.
  void Put(Key key, Value value) {
    Iterator where = lower_bound(key);
    if (where != end() && where->first == key) {
      Write(where.chunk_)[where.place_].second = std::move(value);
      return;
    }
    MakeRoom(&where);
    Entries& entries = Write(where.chunk_);
    entries.emplace(entries.begin() + static_cast<std::ptrdiff_t>(where.place_), std::move(key),
                    std::move(value));
    ++size_;
  }
  void Erase(const Key& key) {
    const Iterator where = find(key);
    if (where == end()) return;
    Entries& entries = Write(where.chunk_);
    entries.erase(entries.begin() + static_cast<std::ptrdiff_t>(where.place_));
    if (entries.empty()) chunks_.erase(chunks_.begin() + static_cast<std::ptrdiff_t>(where.chunk_));
    --size_;
  }

  friend bool operator==(const ChunkedMap& a, const ChunkedMap& b) {
    return std::equal(a.begin(), a.end(), b.begin(), b.end());
  }

 private:
  static constexpr size_t kChunkMax = 128;

  using Entries = std::vector<value_type>;
  struct Chunk {
    std::shared_ptr<Entries> entries = std::make_shared<Entries>();  // Never empty.
    mutable bool shared = false;
  };

  const Entries& Read(size_t chunk) const { return *chunks_[chunk].entries; }
  Entries& Write(size_t chunk) {
    if (chunks_[chunk].shared) chunks_[chunk] = {.entries = std::make_shared<Entries>(Read(chunk))};
    return *chunks_[chunk].entries;
  }
  // Points `where` into a chunk that is not full. Ascending keys fill each chunk before the next.
  void MakeRoom(Iterator* where) {
    if (*where == end()) {
      if (chunks_.empty() || chunks_.back().entries->size() == kChunkMax) chunks_.emplace_back();
      where->chunk_ = chunks_.size() - 1;
      where->place_ = Read(where->chunk_).size();
      return;
    }
    if (Read(where->chunk_).size() < kChunkMax) return;
    Entries& lower = Write(where->chunk_);
    Chunk upper;
    upper.entries->assign(std::make_move_iterator(lower.begin() + kChunkMax / 2),
                          std::make_move_iterator(lower.end()));
    lower.erase(lower.begin() + kChunkMax / 2, lower.end());
    lower.shrink_to_fit();
    chunks_.insert(chunks_.begin() + static_cast<std::ptrdiff_t>(where->chunk_ + 1), upper);
    *where = Iterator(this, where->chunk_ + where->place_ / (kChunkMax / 2),
                      where->place_ % (kChunkMax / 2));
  }

  std::vector<Chunk> chunks_;
  size_t size_ = 0;
};

}  // namespace cluster

#endif  // CLUSTER_DIRECTORY_CHUNKED_MAP_H_

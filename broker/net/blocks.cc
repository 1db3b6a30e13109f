// SPDX-License-Identifier: Apache-2.0
#include "broker/net/blocks.h"

#include <array>
#include <mutex>
#include <vector>

namespace broker {

namespace {

using Blocks = std::vector<std::unique_ptr<char[]>>;

// Cache limits per block size: at most 1.5 MiB per thread and 9 MiB in the shared pool.
struct SizeClass {
  std::size_t bytes;
  std::size_t max_per_thread;
  std::size_t max_shared;
};

// The last two classes fit a quarter of the default max payload and all of it, respectively. 64 KiB
// is a full chunk.
constexpr std::array<SizeClass, 5> kClasses = {{{1024, 256, 1024},
                                                {8 * 1024, 32, 128},
                                                {64 * 1024, 8, 48},
                                                {(256 + 16) * 1024, 2, 4},
                                                {(1024 + 64) * 1024, 0, 3}}};

struct SharedPool {
  std::mutex mutex;
  Blocks blocks;  // guarded by mutex
};

SharedPool& shared_pool(std::size_t index) {
  static std::array<SharedPool, kClasses.size()> pools;
  return pools[index];
}

Blocks& thread_blocks(std::size_t index) {
  thread_local std::array<Blocks, kClasses.size()> blocks;
  return blocks[index];
}

// Moves blocks from the shared pool to the thread's cache: one for the caller, plus half of the
// cache's limit.
void refill(std::size_t index, Blocks& to) {
  SharedPool& pool = shared_pool(index);
  const std::lock_guard lock(pool.mutex);
  const std::size_t max_blocks = 1 + kClasses[index].max_per_thread / 2;
  while (!pool.blocks.empty() && to.size() < max_blocks) {
    to.push_back(std::move(pool.blocks.back()));
    pool.blocks.pop_back();
  }
}

// Returns half of the thread's cache to the shared pool; frees what exceeds the pool's limit.
void return_surplus(std::size_t index, Blocks& from) {
  SharedPool& pool = shared_pool(index);
  Blocks surplus;
  {
    const std::lock_guard lock(pool.mutex);
    while (from.size() > kClasses[index].max_per_thread / 2) {
      const bool has_room = pool.blocks.size() < kClasses[index].max_shared;
      (has_room ? pool.blocks : surplus).push_back(std::move(from.back()));
      from.pop_back();
    }
  }
}

}  // namespace

Block allocate_block(std::size_t min_bytes) {
  for (std::size_t i = 0; i < kClasses.size(); ++i) {
    if (min_bytes > kClasses[i].bytes) continue;
    Blocks& cached = thread_blocks(i);
    if (cached.empty()) refill(i, cached);
    if (cached.empty()) break;
    Block block{std::move(cached.back()), kClasses[i].bytes};
    cached.pop_back();
    return block;
  }

  std::size_t bytes = min_bytes;
  for (auto size = kClasses.rbegin(); size != kClasses.rend(); ++size) {
    if (min_bytes <= size->bytes) bytes = size->bytes;
  }
  return {std::make_unique_for_overwrite<char[]>(bytes), bytes};
}

void recycle_block(Block block) {
  for (std::size_t i = 0; i < kClasses.size(); ++i) {
    if (block.bytes != kClasses[i].bytes) continue;
    Blocks& cached = thread_blocks(i);
    cached.push_back(std::move(block.data));
    if (cached.size() > kClasses[i].max_per_thread) return_surplus(i, cached);
    return;
  }
}

}  // namespace broker

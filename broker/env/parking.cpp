#include "broker/env/parking.h"

#include <algorithm>
#include <boost/asio/associated_executor.hpp>
#include <boost/asio/async_result.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <utility>

#include "broker/base/check.h"

namespace ordeal::env {
namespace asio = boost::asio;
namespace {

constexpr int kIndexBits = 24;
constexpr ParkingLot::Token kIndexMask = (ParkingLot::Token{1} << kIndexBits) - 1;
constexpr ParkingLot::Token kLastSequence = ~ParkingLot::Token{0} >> kIndexBits;

template <class Handler>
struct HandlerFrame final : ParkingLot::Frame {
  explicit HandlerFrame(Handler waiting) : handler(std::move(waiting)) {}
  void resume() override {
    auto executor = asio::get_associated_executor(handler);
    asio::post(executor, std::move(handler));
  }
  Handler handler;
};

}  // namespace

ParkingLot::ParkingLot(Executor executor) : executor_(std::move(executor)) {}

ParkingLot::~ParkingLot() { drop_all(); }

ParkingLot::Token ParkingLot::reserve() {
  if (free_.empty()) {
    ORDEAL_CHECK(slots_.size() <= kIndexMask, "too many suspended tasks");
    free_.push_back(static_cast<std::uint32_t>(slots_.size()));
    slots_.emplace_back();
  }
  const Token token = next_ << kIndexBits | free_.back();
  next_ = next_ == kLastSequence ? 1 : next_ + 1;
  slots_[free_.back()].token = token;
  free_.pop_back();
  return token;
}

ParkingLot::Slot* ParkingLot::find(Token token) {
  const std::size_t index = token & kIndexMask;
  return token != 0 && index < slots_.size() && slots_[index].token == token ? &slots_[index] : nullptr;
}

std::unique_ptr<ParkingLot::Frame> ParkingLot::vacate(Slot& slot) {
  free_.push_back(static_cast<std::uint32_t>(slot.token & kIndexMask));
  return std::exchange(slot, {}).frame;
}

Task<> ParkingLot::park(Token token) {
  Slot* const slot = find(token);
  ORDEAL_CHECK(slot != nullptr && slot->frame == nullptr, "parking token {} is not free", token);
  if (slot->released) {
    vacate(*slot);
    co_return;
  }
  asio::use_awaitable_t<Executor> completion;
  co_await asio::async_initiate<asio::use_awaitable_t<Executor>, void()>(
      [](auto handler, ParkingLot* lot, Token mine) {
        lot->find(mine)->frame = std::make_unique<HandlerFrame<decltype(handler)>>(std::move(handler));
      },
      completion, this, token);
}

void ParkingLot::release(Token token) {
  Slot* const slot = find(token);
  if (slot == nullptr) return;
  if (slot->frame == nullptr) {
    slot->released = true;
    return;
  }
  vacate(*slot)->resume();
}

void ParkingLot::drop_all() {
  // Destroying a frame may run destructors that release or reserve others: take them out one at a time.
  while (parked() > 0) {
    std::vector<Token> tokens;
    for (const Slot& slot : slots_) tokens.push_back(slot.token);
    std::ranges::sort(tokens);
    for (const Token token : tokens)
      if (Slot* const slot = find(token)) vacate(*slot);
  }
}

}  // namespace ordeal::env

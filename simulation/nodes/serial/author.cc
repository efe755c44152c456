#include "simulation/nodes/serial/author.h"

#include <utility>

namespace simulation::serial {

namespace {

bool Fits(Piece::Place place, Author::Context context) {
  switch (place) {
    case Piece::Place::kAnywhere:
      return true;
    case Piece::Place::kOutsideSavepoints:
      return context != Author::Context::kSavepoint;
    case Piece::Place::kInBlock:
      return context != Author::Context::kAlone;
    case Piece::Place::kInBlockOutsideSavepoints:
      return context == Author::Context::kBlock;
    case Piece::Place::kAlone:
      return context == Author::Context::kAlone;
  }
  return false;
}

}  // namespace

Author::Author(const runtime::Random& random) : random_(random) {
  std::vector<const Piece*> order;
  for (const Piece& piece : Repertoire()) {
    order.push_back(&piece);
    std::swap(order.back(), order[random_.Next() % order.size()]);
  }
  for (const Piece* piece : order) themes_.insert(themes_.end(), piece->turns, piece);
}

bool Author::BeginTransaction() {
  if (begun_ == themes_.size()) return false;
  ++begun_;
  return true;
}

double Author::progress() const {
  return static_cast<double>(begun_) / static_cast<double>(themes_.size());
}

bool Author::DrawsLonePiece() {
  if (!Fits(theme().place, Context::kAlone)) return random_.Chance(0.1);
  return random_.Chance(Fits(theme().place, Context::kBlock) ? 0.45 : 0.9);
}

const Piece& Author::Draw(Context context) {
  while (true) {
    const Piece& piece = DrawAny();
    if (Fits(piece.place, context)) return piece;
  }
}

const Piece& Author::DrawAny() {
  if (random_.Chance(0.65)) return theme();
  if (random_.Chance(0.5)) return Repertoire().front();
  return Repertoire()[random_.Next() % Repertoire().size()];
}

}  // namespace simulation::serial

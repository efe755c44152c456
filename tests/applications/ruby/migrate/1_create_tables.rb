class CreateTables < ActiveRecord::Migration[6.1]
  def change
    enable_extension "pgcrypto"
    create_table :authors, comment: "People who write" do |t|
      t.string :name, limit: 20, null: false, index: { unique: true }
      t.integer :posts_count, default: 0, null: false
      t.integer :lock_version, default: 0
      t.timestamps
    end
    create_table :posts, id: :uuid do |t|
      t.references :author, null: false, foreign_key: { on_delete: :cascade }
      t.string :title, comment: "As printed"
      t.decimal :price, precision: 8, scale: 2, default: 1
      t.string :tags, array: true, default: []
      t.jsonb :details, default: {}, index: { using: :gin }
      t.interval :reading_time
      t.datetime :written_at, default: -> { "CURRENT_TIMESTAMP" }
      t.datetime :published_at, index: { where: "published_at IS NOT NULL", order: :desc }
      t.check_constraint "price >= 0", name: "not_negative"
    end
  end
end

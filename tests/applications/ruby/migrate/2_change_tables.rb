class ChangeTables < ActiveRecord::Migration[6.1]
  def change
    rename_table :authors, :writers
    rename_column :posts, :author_id, :writer_id
    add_column :writers, :slug, :text
    reversible do |direction|
      direction.up do
        change_column :writers, :name, :string, limit: 80
        execute "UPDATE writers SET slug = lower(name)"
      end
    end
    change_column_null :writers, :slug, false
    add_index :writers, "lower(slug)", unique: true, name: "slugs"
  end
end

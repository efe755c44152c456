# A blog on Active Record, the database layer of Rails. Usage: rails_app.rb first|second
require "active_record"
require "active_record/fixtures"
require "minitest"
require "tmpdir"

ActiveRecord::Base.establish_connection(adapter: "postgresql", database: ENV["PGDATABASE"])
ActiveRecord::Migration.verbose = false

class Writer < ActiveRecord::Base
  has_many :posts
end

class Post < ActiveRecord::Base
  belongs_to :writer, counter_cache: true
  attribute :reading_time, :interval
end

class Blog
  include Minitest::Assertions
  attr_accessor :assertions

  def initialize
    @assertions = 0
    @database = ActiveRecord::Base.connection
    folder = File.join(__dir__, "migrate")
    @migrations = ActiveRecord::MigrationContext.new(folder, @database.schema_migration)
  end

  def first
    @migrations.migrate(1)
    @database.execute("INSERT INTO authors VALUES (DEFAULT, 'Ada', 0, 0, now(), now())")
    @migrations.migrate
    ada = Writer.find_by!(slug: "ada")
    Writer.transaction do
      ada.posts.create!(title: "Notes", tags: %w[a b], details: { pages: 7 }, reading_time: 2.hours)
      assert_raises(ActiveRecord::RecordNotUnique) do
        Writer.transaction(requires_new: true) { Writer.create!(name: "Other", slug: "ADA") }
      end
      ada.reload.with_lock { ada.posts.create!(title: "Letters", price: "2.50") }
    end
    assert_raises(ActiveRecord::InvalidForeignKey) { Post.insert!({ writer_id: 99 }) }
    assert_raises(ActiveRecord::StatementInvalid) { Post.update_all("price = price - 2") }
    row = { name: "Ada", slug: "lovelace", created_at: Time.now, updated_at: Time.now }
    assert_equal [[1]], Writer.upsert(row, unique_by: :name).rows
  end

  def second
    refute @migrations.needs_migration?
    ada = Writer.eager_load(:posts).where(posts: { title: "Notes" }).first
    assert_equal ["lovelace", 2], [ada.slug, ada.posts_count]
    notes = Post.where("details @> ?", { pages: 7 }.to_json).find_by!("'b' = ANY (tags)")
    assert_equal 2.hours, notes.reading_time
    assert_equal({ "Ada" => 3.5 }, Post.joins(:writer).group("writers.name").sum(:price))
    @database.reset!
    reload_schema
    load_fixtures
    @migrations.migrate(0)
    refute @database.table_exists?(:posts)
    @database.recreate_database("#{@database.current_database}_test", encoding: "unicode")
  end

  private

  def dump_schema
    ActiveRecord::SchemaDumper.dump(@database, StringIO.new).string
  end

  # Rails prepares a test database from db/schema.rb.
  def reload_schema
    schema = dump_schema
    assert_includes schema, 'add_foreign_key "posts", "writers", on_delete: :cascade'
    assert_includes schema, 't.string "tags", default: [], array: true'
    assert_includes schema, 't.datetime "written_at", default: -> { "CURRENT_TIMESTAMP" }'
    eval(schema)
    assert_equal schema, dump_schema
  end

  def load_fixtures
    Dir.mktmpdir do |folder|
      File.write("#{folder}/writers.yml", "mary: {id: 7, name: Mary, slug: mary}")
      File.write("#{folder}/posts.yml", "essay: {writer_id: 7, title: Essay}")
      2.times do
        ActiveRecord::FixtureSet.reset_cache
        ActiveRecord::FixtureSet.create_fixtures(folder, %w[posts writers])
      end
    end
    assert_equal ["Essay"], Writer.find(7).posts.pluck(:title)
    assert_equal 8, Writer.create!(name: "Next", slug: "next").id
  end
end

Blog.new.public_send(ARGV.fetch(0))

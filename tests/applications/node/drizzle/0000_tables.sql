CREATE TYPE "public"."state" AS ENUM('draft', 'printed');
--> statement-breakpoint
CREATE TABLE "authors" (
  "id" serial PRIMARY KEY NOT NULL,
  "name" text NOT NULL,
  CONSTRAINT "authors_name_unique" UNIQUE("name")
);
--> statement-breakpoint
CREATE TABLE "books" (
  "id" integer PRIMARY KEY GENERATED ALWAYS AS IDENTITY (sequence name "books_id_seq" CACHE 1),
  "author" integer,
  "state" "state" DEFAULT 'draft',
  "details" jsonb
);
--> statement-breakpoint
ALTER TABLE "books" ADD CONSTRAINT "books_author_fk" FOREIGN KEY ("author")
  REFERENCES "public"."authors"("id") ON DELETE set null ON UPDATE no action;

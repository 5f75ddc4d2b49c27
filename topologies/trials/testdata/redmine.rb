# Runs Debian's Redmine on loopback, with all its files in a directory: redmine.rb DIRECTORY PORT.
# Each user's API key is the login, padded with zeros to 40 characters.
DIRECTORY, PORT = ARGV
%w[config log tmp public].each { |name| Dir.mkdir("#{DIRECTORY}/#{name}") }
File.write("#{DIRECTORY}/config/database.yml", "production: {adapter: sqlite3, database: '#{DIRECTORY}/redmine.db'}")
File.write("#{DIRECTORY}/config/secret_key.txt", 'test' * 16)

require 'webrick' # before Bundler hides it
require '/usr/share/redmine/lib/redmine/multi_tenancy'
def Redmine.root = Pathname.new(DIRECTORY)

ENV['RAILS_ENV'] = 'production'
Dir.chdir('/usr/share/redmine')
require '/usr/share/redmine/config/application'
Rails.application.config.before_initialize { |app| app.config.eager_load = false } # there are no tables yet
Rails.application.initialize!
abort 'wrong database' unless ActiveRecord::Base.connection_db_config.database.start_with?(DIRECTORY)

ActiveJob::Base.queue_adapter = :inline
ActionMailer::Base.perform_deliveries = false
ActiveRecord::Migration.verbose = false
ActiveRecord::Base.connection.migration_context.migrate
ActiveRecord::Base.descendants.each(&:reset_column_information)
Redmine::DefaultData::Loader.load('en')
Setting.rest_api_enabled = '1'

# The default workflow lets a developer resolve an issue, but not reopen one that is closed.
project = Project.create!(name: 'Operations', identifier: 'ops', is_public: true)
{ 'banyan' => 'Developer', 'agent' => 'Manager' }.each do |login, role|
  user = User.create!(login: login, firstname: 'Desk', lastname: login, mail: "#{login}@example.com")
  Token.create!(user: user, action: 'api').update_column(:value, login.ljust(40, '0'))
  Member.create!(project: project, principal: user, roles: [Role.find_by!(name: role)])
end
IssueCustomField.create!(name: 'Site', field_format: 'string', is_required: true, is_for_all: true, trackers: Tracker.all)

# One request at a time, as SQLite needs. The API has no way to choose the text formatting.
lock = Mutex.new
app = lambda do |env|
  lock.synchronize do
    formatting = env['QUERY_STRING'][/formatting=(\w+)/, 1]
    Rails.application.executor.wrap { Setting.text_formatting = formatting } if formatting
    Rails.application.call(env)
  end
end
Rack::Handler::WEBrick.run(app, Host: '127.0.0.1', Port: PORT, AccessLog: [])

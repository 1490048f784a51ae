# SPDX-License-Identifier: BSD-3-Clause
# Sidekiq with its default settings; see job_libraries.py.
exec('sidekiq', '-r', File.expand_path(__FILE__)) if ARGV[0] == 'work'
require 'sidekiq'

class Record
  include Sidekiq::Worker

  def perform(number)
    File.write(ENV['DONE_FILE'], "#{number}\n", mode: 'a')
  end
end

if ARGV[0] == 'enqueue'
  $stdout.sync = true
  $stdin.each_line do |line|
    Record.perform_async(line.to_i)
    puts 'enqueued'
  end
end

redis.call('SET', 'lua', 'ran')

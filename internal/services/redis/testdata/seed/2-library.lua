#!lua name=library
redis.register_function('answer', function() return 42 end)

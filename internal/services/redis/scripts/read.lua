-- Reads an endpoint of a pipeline atomically. It returns "ordered" or "unordered", and then the rows. A row has names and values in
-- turn, beginning with its ID.
local key, field = ARGV[1], ARGV[2]
local reply = {'unordered'}

local function add(row) reply[#reply + 1] = row end
local function type_of(name) return redis.call('TYPE', name).ok end

-- add_fields adds a stream's entry or a whole hash. With a field, that comes first, and a row without it is skipped.
local function add_fields(row, fields)
  local found = field == ''
  for i = 1, #fields, 2 do
    local at = #row + 1
    if not found and fields[i] == field then at, found = 1, true end
    table.insert(row, at, fields[i])
    table.insert(row, at + 1, fields[i + 1])
  end
  if found then add(row) end
end

local function add_each(name, values)
  for _, value in ipairs(values) do add({name, value}) end
end

local function add_pairs(first, second, values)
  for i = 1, #values, 2 do add({first, values[i], second, values[i + 1]}) end
end

-- add_elements returns false if it cannot read a key of this type.
local function add_elements(name, kind)
  if kind == 'stream' then
    for _, entry in ipairs(redis.call('XRANGE', name, '-', '+')) do add_fields({'entry', entry[1]}, entry[2]) end
  elseif kind == 'hash' and field ~= '' then add_fields({'name', name}, redis.call('HGETALL', name))
  elseif field ~= '' then return kind == 'none'
  elseif kind == 'hash' then add_pairs('field', 'value', redis.call('HGETALL', name))
  elseif kind == 'zset' then add_pairs('member', 'score', redis.call('ZRANGE', name, 0, -1, 'WITHSCORES'))
  elseif kind == 'set' then add_each('member', redis.call('SMEMBERS', name))
  elseif kind == 'list' then add_each('element', redis.call('LRANGE', name, 0, -1))
  elseif kind == 'string' then add({'value', redis.call('GET', name)})
  else return kind == 'none'
  end
  return true
end

if not key:find('*', 1, true) then
  local kind = type_of(key)
  if kind == 'list' or kind == 'stream' or kind == 'zset' then reply[1] = 'ordered' end
  if add_elements(key, kind) then return reply end
  local advice = field ~= '' and 'only streams and hashes have fields, so remove field' or "the types of modules cannot be read"
  return redis.error_reply('WRONGTYPE ' .. key .. ' is a ' .. kind .. '; ' .. advice)
end

local prefix, suffix = key:match('^[^*]*'), key:match('[^*]*$')
local names = redis.call('KEYS', (key:gsub('[%?%[%]\\]', '\\%0'))) -- only * is special
table.sort(names)
for _, name in ipairs(names) do
  local kind, id = type_of(name), name:sub(#prefix + 1, #name - #suffix)
  if field ~= '' then add_elements(name, kind)
  elseif kind == 'string' then add({'id', id, 'value', redis.call('GET', name), 'name', name})
  else add({'id', id, 'name', name})
  end
end
return reply

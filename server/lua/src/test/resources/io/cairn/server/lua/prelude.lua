-- Formats the results or the error of a function, to the last bit of a number and the last byte of a string.
local function shown(value, depth)
  local kind = type(value)
  if kind == 'string' then
    return (value:gsub('[^%w _.,:()-]', function(c) return string.format('%%%02x', c:byte()) end)) .. "'"
  elseif kind == 'number' then
    return string.format('%.17g', value)
  elseif kind == 'table' then
    if depth > 30 then return 'deep' end
    local entries = {}
    for key, entry in pairs(value) do
      entries[#entries + 1] = shown(key, depth + 1) .. '=' .. shown(entry, depth + 1)
    end
    table.sort(entries)
    return '{' .. table.concat(entries, ';') .. '}'
  elseif kind == 'userdata' then
    return value == cjson.null and 'null' or kind
  end
  return kind == 'function' and kind or tostring(value)
end
local function keep(...) return ... end
local function run(expression)
  local function listed(...) return select('#', ...), { ... } end
  local count, results = listed(pcall(expression))
  for i = 1, count do results[i] = shown(results[i], 0) end
  return table.concat(results, ' | ')
end
-- Runs source text twice, because an error in a tail call is reported differently.
local function evaluate(source)
    local plain, syntaxError = loadstring(source, '=case')
    if not plain then return shown(syntaxError, 0) end
    local kept = loadstring('local keep = ... ' .. source:gsub('^(.*)return (.*)$', '%1return keep(%2)'), '=case')
    local first, second = run(plain), run(function() return kept(keep) end)
    local both = first == second and first or first .. ' || ' .. second
    return (both:gsub(': 0x%x+', ''))
end

// At SIGTERM, /ready starts to answer 503. Other paths are served for 5 s more.
let stopping = false
require('http').createServer((req, res) => {
  res.statusCode = stopping && req.url === '/ready' ? 503 : 200
  if (stopping) res.setHeader('Connection', 'close')
  res.end()
}).listen(8080)
process.on('SIGTERM', () => {
  stopping = true
  setTimeout(() => process.exit(0), 5000)
})

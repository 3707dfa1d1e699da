// The load client of the script "restart". Usage: client.js http|redis HOST PORT
//
// It waits until the Service answers, prints "started", and sends requests until SIGTERM: 50 per
// second on new connections, and 25 per second on five kept-alive connections. It never retries.
// It prints a line for each failure, and the counts at the end.
const http = require('http')
const net = require('net')

const [protocol, host, port] = process.argv.slice(-3)
const timeoutMs = 2000
const sleep = ms => new Promise(resolve => setTimeout(resolve, ms))

// A connection is a function that sends one request, and reconnects first if the server has closed
// the socket. It returns {status} or {error, unanswered}. Unanswered means that a reused socket
// was closed before the first byte of the response.
function httpConnection (keepAlive) {
  const agent = new http.Agent({ keepAlive, maxSockets: 1 })
  return () => new Promise(resolve => {
    let answered = () => false
    const finish = result => { clearTimeout(timer); resolve(result) }
    const req = http.get({ host, port, agent }, res => {
      res.on('end', () => finish({ status: res.statusCode }))
      res.on('error', err => finish({ error: err.code }))
      res.resume()
    })
    const timer = setTimeout(() => { finish({ error: 'timeout' }); req.destroy() }, timeoutMs)
    req.on('socket', socket => {
      const before = socket.bytesRead
      answered = () => socket.bytesRead > before
    })
    req.on('error', err => finish({ error: err.code, unanswered: req.reusedSocket && !answered() }))
  })
}

function redisConnection (keepAlive) {
  let open
  return () => new Promise(resolve => {
    const reused = Boolean(open?.writable)
    if (!reused) open = net.connect(port, host).on('error', () => {})
    const socket = open
    let reply = ''
    const finish = result => {
      clearTimeout(timer)
      socket.off('data', onData).off('close', onClose)
      if (result.error || !keepAlive) socket.destroy()
      resolve(result)
    }
    const onData = data => {
      reply += data
      if (reply.endsWith('\r\n')) finish({ status: reply.trim() })
    }
    const onClose = () =>
      finish({ error: socket.errored?.code ?? 'closed', unanswered: reused && !reply })
    const timer = setTimeout(() => finish({ error: 'timeout' }), timeoutMs)
    socket.on('data', onData).on('close', onClose).write('PING\r\n')
  })
}

const connection = protocol === 'redis' ? redisConnection : httpConnection

// steadyStatus returns the status of the first 50 good responses in a row.
async function steadyStatus () {
  for (let good = 0; ; await sleep(20)) {
    const { status } = await connection(false)()
    good = status === '+PONG' || status < 400 ? good + 1 : 0
    if (good === 50) return status
  }
}

async function main () {
  const expected = await steadyStatus()
  const fresh = { name: 'new', sent: 0, failed: 0, unanswered: 0 }
  const kept = { name: 'kept-alive', sent: 0, failed: 0, unanswered: 0 }
  const started = Date.now()
  let stopping = false
  process.on('SIGTERM', () => { stopping = true })

  async function send (counts, request) {
    const at = ((Date.now() - started) / 1000).toFixed(2)
    counts.sent++
    const { status, error, unanswered } = await request()
    if (status === expected) return
    counts.failed++
    if (unanswered) counts.unanswered++
    console.log(`failed at ${at} s: ${counts.name} ${error ?? status}${unanswered ? ' unanswered' : ''}`)
  }

  // Requests on new connections do not wait for each other. Those on one kept-alive connection do.
  const pending = []
  const timer = setInterval(() => pending.push(send(fresh, connection(false))), 20)
  console.log('started')
  await Promise.all([0, 1, 2, 3, 4].map(async i => {
    const request = connection(true)
    while (!stopping) {
      // Each connection keeps its own slot, so that they do not fall into step after a delay.
      await sleep(201 - (Date.now() + 40 * i) % 200)
      await send(kept, request)
    }
  }))
  clearInterval(timer)
  await Promise.all(pending)
  console.log(['counts', fresh.sent, fresh.failed, kept.sent, kept.failed, kept.unanswered].join('\t'))
  process.exit(0)
}

main()

// Command talker prints numbered lines and exits with a given code.
package main

import (
	"fmt"
	"os"
	"strconv"
	"time"
)

func main() {
	n, _ := strconv.Atoi(os.Args[1])
	pause, _ := time.ParseDuration(os.Args[2])
	code, _ := strconv.Atoi(os.Args[3])
	for i := range n {
		fmt.Println("line", i)
		time.Sleep(pause)
	}
	fmt.Print("the last line has no end")
	os.Exit(code)
}

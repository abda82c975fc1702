package main

import (
	"io"
	"net"
	"net/http"

	"github.com/gin-gonic/gin"
)

func main() {
	router := gin.New()
	router.GET("/names/:name", func(c *gin.Context) { c.String(http.StatusOK, c.Param("name")) })
	listener := must(net.Listen("tcp", "n1:8080"))
	go func() { check(router.RunListener(listener)) }()
	if string(must(io.ReadAll(must(http.Get("http://n1:8080/names/gin")).Body))) == "gin" {
		works("a server handles an HTTP request")
	}
}
